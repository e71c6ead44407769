//go:build !linux && !darwin

package network

import "time"

func setAckTimeout(int, time.Duration, bool) {}
