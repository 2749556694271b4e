package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/sim"
	"github.com/quorate/quorate/sim/mutation"
)

// Limits for each mutation.
const (
	mutationSeeds = 2000
	mutationTime  = 3 * time.Minute
)

func runMutations(which string, stdout io.Writer) int {
	r := mutation.Runner{Program: "quorate-sim", Mutations: mutation.List, Test: testMutation}
	return r.Run(which, stdout)
}

// testMutation runs seeds until one fails, and checks that this seed passes without the mutation.
func testMutation(m *mutation.Mutation, binary string) (result string, detected bool) {
	ctx, cancel := context.WithTimeout(context.Background(), mutationTime)
	defer cancel()
	args, kind := []string{"--parallel", "1", "--seeds", fmt.Sprint(mutationSeeds)}, ""
	if m.Restless {
		args, kind = append(args, "--restless"), "restless "
	}
	out, err := exec.CommandContext(ctx, binary, args...).Output()
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != 1 {
		return fmt.Sprintf("NOT DETECTED by %d %sseeds or in %v: %v", mutationSeeds, kind, mutationTime, err), false
	}
	first, _, _ := strings.Cut(string(out), "\n")
	_, violation, _ := strings.Cut(first, ": ")
	var seed uint64
	if _, err := fmt.Sscanf(first, "seed %d,", &seed); err != nil {
		return fmt.Sprintf("NOT DETECTED: the simulator failed without a seed: %q", first), false
	}
	if r := sim.Run(sim.Options{Seed: seed, Faults: sim.AllFaults, Restless: m.Restless}); r.Violation != "" {
		return fmt.Sprintf("NOT DETECTED: %sseed %d also fails without the mutation: %s", kind, seed, r.Violation), false
	}
	return fmt.Sprintf("detected after %d %sseeds: %s", seed, kind, violation), true
}
