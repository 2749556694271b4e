package main

import (
	"fmt"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
	"gorm.io/gorm/logger"
)

type Team struct {
	gorm.Model
	Name    string   `gorm:"size:40;uniqueIndex"`
	Points  int      `gorm:"default:1;check:points > 0"`
	Players []Player `gorm:"constraint:OnDelete:CASCADE"`
}

type Player struct {
	ID, TeamID uint
	Name       string `gorm:"not null;comment:as on the shirt"`
}

func useGorm(urls []string) {
	open := func(url string) *gorm.DB {
		db := must(gorm.Open(postgres.Open(url), &gorm.Config{Logger: logger.Discard, TranslateError: true}))
		check(db.Callback().Raw().After("gorm:raw").Register("show", func(db *gorm.DB) { fmt.Println(db.Statement.SQL.String()) }))
		check(db.AutoMigrate(&Team{}, &Player{}))
		fmt.Println("migrated")
		return db
	}
	db, other := open(urls[0]), open(urls[1])
	check(db.Create(&Team{Name: "red", Players: []Player{{Name: "Ann"}, {Name: "Bo"}}}).Error)
	fmt.Println(other.Create(&Team{Name: "red"}).Error)
	upsert := clause.OnConflict{Columns: []clause.Column{{Name: "name"}}, DoUpdates: clause.AssignmentColumns([]string{"points"})}
	check(other.Clauses(upsert).Create(&Team{Name: "red", Points: 5}).Error)
	var team Team
	check(db.Preload("Players", func(db *gorm.DB) *gorm.DB { return db.Order("id") }).First(&team).Error)
	fmt.Println(team.Name, team.Points, team.Players)
	check(db.Unscoped().Delete(&team).Error)
	fmt.Println(other.First(&Player{}).Error)
	check(db.Migrator().DropTable(&Team{}, &Player{}))
}
