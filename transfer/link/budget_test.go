package link

import (
	"testing"
	"time"

	"godwit/transfer/request"
)

func TestStepBackGrantsNoSecondBudget(t *testing.T) {
	month := func(year int, m time.Month) time.Time { return time.Date(year, m, 1, 0, 0, 0, 0, time.UTC) }
	l := Link{Location: time.UTC, Budget: Budget{Bytes: 100, Period: Month}}
	var err error
	if l.Timetable, err = ParseTimetable("1M"); err != nil {
		t.Fatal(err)
	}
	spent := Usage{{month(2030, 6), 100}, {month(2030, 5), 10}}
	leaped := Usage{{month(2035, 1), 100}, {month(2030, 6), 10}}
	for name, c := range map[string]struct {
		usage Usage
		now   time.Time
		runs  bool
	}{
		"same month":            {spent, month(2030, 6), false},
		"back to 1970":          {spent, month(1970, 1), false},
		"back by a year":        {spent, month(2029, 6), false},
		"back to last month":    {spent, month(2030, 5), false},
		"next month":            {spent, month(2030, 7), true},
		"1970 with budget left": {spent[1:], month(1970, 1), true},
		"1970 without history":  {nil, month(1970, 1), true},
		"back from a leap":      {leaped, month(2030, 6), true},
		"a month after a leap":  {leaped, month(2030, 7), true},
	} {
		got := l.Decide(Query{Now: c.now.Add(time.Hour), Direction: request.Download, Usage: c.usage})
		if runs := got.Pause == ""; runs != c.runs {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
