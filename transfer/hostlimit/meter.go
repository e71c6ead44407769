package hostlimit

import (
	"math"
	"time"
)

// Meter is a moving average of events per second, with a time constant of one second. The zero value is ready to use.
type Meter struct {
	rate float64
	at   time.Time
}

// Add returns the meter after one more event.
func (m Meter) Add(now time.Time) Meter { return Meter{rate: m.Rate(now) + 1, at: now} }

// Rate returns the events per second.
func (m Meter) Rate(now time.Time) float64 { return m.rate * math.Exp(-now.Sub(m.at).Seconds()) }
