package lists

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestMeter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m rateMeter
		for _, step := range []struct {
			add, want int64
		}{{1000, 0}, {500, 200}, {0, 300}, {0, 300}, {0, 300}, {0, 300}, {50, 100}, {0, 10}} {
			m.add(step.add)
			if got := m.perSecond(); got != step.want {
				t.Errorf("%s: %d a second, want %d", time.Now().Format("05"), got, step.want)
			}
			time.Sleep(time.Second)
		}
		time.Sleep(time.Hour)
		if got := m.perSecond(); got != 0 {
			t.Errorf("%d a second after an hour", got)
		}
	})
}
