package pgfunc

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// currentSetting is current_setting(name [, missing_ok]).
func currentSetting(ctx Context, args []value.Value) (v value.Value, err error) {
	err = inSession(ctx, func(s sessionCall) error {
		current, ok := s.Setting(args[0].Text())
		if ok {
			v = value.String(current)
		} else if len(args) == 1 || args[1].Int() == 0 {
			return errcode.Newf(errcode.UndefinedObject, "unrecognized configuration parameter \"%s\"", args[0].Text())
		}
		return nil
	})
	return v, err
}

// setConfig is set_config(name, value, is_local). It returns the new value in its canonical form.
func setConfig(ctx Context, args []value.Value) (value.Value, error) {
	if args[0].IsNull() {
		return fail(errcode.Code("22004"), "SET requires parameter name")
	}
	err := inSession(ctx, func(s sessionCall) error {
		return s.SetSetting(args[0].Clone().Text(), args[1].Clone(), args[2].Int() != 0)
	})
	if err != nil {
		return value.Value{}, err
	}
	return currentSetting(ctx, args[:1])
}
