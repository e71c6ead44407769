// Command clocks prints by how many hours each source of the time is ahead, after a goroutine has got a wrong clock.
package main

import "time"

func main() {
	start := time.Now().Unix()
	times := make(chan time.Time)
	go func() {
		any(time.Hour).(interface{ OffsetClock() }).OffsetClock()
		go func() { times <- time.Now() }()
		time.AfterFunc(time.Millisecond, func() { times <- time.Now() })
		times <- <-time.After(time.Millisecond)
		times <- <-time.Tick(time.Millisecond)
	}()
	for range 4 {
		print(((<-times).Unix() - start) / 3600)
	}
	print((time.Now().Unix() - start) / 3600)
}
