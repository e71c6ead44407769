package faulttest

import (
	"fmt"
	"slices"
	"testing"
)

// fakeTest records the errors of a test.
type fakeTest struct {
	testing.TB
	name     string
	cleanups []func()
	errors   *[]string
}

func (f *fakeTest) Name() string      { return f.name }
func (f *fakeTest) Cleanup(do func()) { f.cleanups = append(f.cleanups, do) }

func (f *fakeTest) Errorf(format string, args ...any) {
	*f.errors = append(*f.errors, fmt.Sprintf(format, args...))
}

// run runs a subtest and its cleanups.
func (f *fakeTest) run(name string, test func(*fakeTest)) {
	sub := &fakeTest{TB: f.TB, name: f.name + "/" + name, errors: f.errors}
	test(sub)
	for _, do := range slices.Backward(sub.cleanups) {
		do()
	}
}

func TestOnlyFaultsWithoutHitsFail(t *testing.T) {
	hook := func() error { return nil }
	hitOnce := func(t *fakeTest) {
		t.run("miss", func(t *fakeTest) { For(t).Count("cut", false) })
		t.run("hit", func(t *fakeTest) { For(t).Count("cut", true) })
	}
	for _, tc := range []struct {
		name   string
		test   func(*fakeTest)
		errors int
	}{
		{"never reached", func(t *fakeTest) { For(t).Expect("cut") }, 1},
		{"hook without a fault", func(t *fakeTest) { For(t).Count(hook, hook()) }, 1},
		{"another fault is hit", func(t *fakeTest) {
			For(t).Expect(hook)
			For(t).Count("cut", true)
		}, 1},
		{"field assigned later", func(t *fakeTest) {
			var field func() error
			ExpectField(t, &field)
			field = hook
		}, 1},
		{"Hit outside the hook", func(t *fakeTest) {
			For(t).Expect(hook)
			Hit(t)
		}, 1},
		{"one subtest misses", hitOnce, 1},
		{"total of zero", func(t *fakeTest) {
			Total(t)
			t.run("miss", func(t *fakeTest) { For(t).Expect("cut") })
		}, 1},

		{"hook with a fault", func(t *fakeTest) { For(t).Count(hook, struct{ status int }{503}) }, 0},
		{"field stays nil", func(t *fakeTest) { ExpectField(t, new(func())) }, 0},
		{"Hit inside the hook", func(t *fakeTest) {
			acts := func() { Hit(t) }
			For(t).Expect(acts)
			acts()
		}, 0},
		{"total of one", func(t *fakeTest) {
			Total(t)
			hitOnce(t)
		}, 0},
		{"optional", func(t *fakeTest) { For(t).Expect(Optional(t, hook)) }, 0},
		{"misses allowed", func(t *fakeTest) {
			AllowMisses(t)
			hitOnce(t)
		}, 0},
		{"outside a test", func(*fakeTest) { For(nil).Expect("cut") }, 0},
	} {
		var errors []string
		(&fakeTest{TB: t, name: t.Name(), errors: &errors}).run(tc.name, tc.test)
		if len(errors) != tc.errors {
			t.Errorf("%s: got errors %q, want %d", tc.name, errors, tc.errors)
		}
	}
}
