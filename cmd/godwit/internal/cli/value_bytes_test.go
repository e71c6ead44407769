package cli

import "testing"

func TestRateFlag(t *testing.T) {
	var r Rate
	for text, want := range map[string]Rate{
		"10M/s": {Bytes: 10 << 20}, "off": {}, "1M:10M": {Schedule: "1M:10M"}, " 08:00,1M  19:00,off": {Schedule: "08:00,1M 19:00,off"},
	} {
		if err := r.Set(text); err != nil || r != want {
			t.Errorf("%q is %+v, %v", text, r, err)
		}
	}
	if shown := (&Rate{Bytes: 10 << 20}).String(); shown != "10M" {
		t.Errorf("10M is shown as %s", shown)
	}
	if r.Set("08:00,512") == nil {
		t.Error("a schedule without a unit is accepted")
	}
}
