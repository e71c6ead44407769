package link

import (
	"strings"
	"testing"
)

func TestCheckSchedule(t *testing.T) {
	for schedule, want := range map[string]string{
		"": "", "08:00,1M 19:00,off": "", "1M:off": "", "Mon-08:00,0 Mon-09:00,1K": "",
		"00:00,0": "never allows", "08:00,1M:0": "never allows", "08:00,10B": "at least", "08:00": "missing rate", strings.Repeat(" ", 9000): "must not exceed",
	} {
		if e := CheckSchedule(schedule); (e == nil) != (want == "") || (e != nil && !strings.Contains(e.Message, want)) {
			t.Errorf("%.30q: %v, want %q", schedule, e, want)
		}
	}
}
