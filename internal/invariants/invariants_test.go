package invariants_test

import (
	"errors"
	"testing"

	"godwit/internal/invariants"
	"godwit/internal/invariants/invariantstest"
)

func TestOnlyLargeStructuresLeaveOutSteps(t *testing.T) {
	for items, want := range map[int]int{0: 1000, 32: 1000, 996: 4} {
		var checker invariants.Checker
		recounts := 0
		for range 1000 {
			checker.Step(func() (int, error) {
				recounts++
				return items, nil
			})
		}
		if recounts != want {
			t.Errorf("1000 steps with %d items have %d recounts, want %d", items, recounts, want)
		}
	}
}

func TestStepCostsNothingInTheProgram(t *testing.T) {
	invariantstest.TurnOff(t)
	var checker invariants.Checker
	recounts := 0
	allocations := testing.AllocsPerRun(10, func() {
		checker.Step(func() (int, error) {
			recounts++
			return 0, errors.New("wrong")
		})
	})
	if recounts > 0 || allocations > 0 {
		t.Errorf("%d recounts and %v allocations, want none", recounts, allocations)
	}
}

func TestEqualMaps(t *testing.T) {
	for name, kept := range map[string]map[string]int{
		"a wrong value":   {"a": 2, "b": 0},
		"a missing key":   {"a": 1, "c": 0},
		"a left-over key": {"a": 1, "b": 0, "c": 0},
	} {
		if invariants.EqualMaps("counts", kept, map[string]int{"a": 1, "b": 0}) == nil {
			t.Errorf("%s is not found", name)
		}
	}
}
