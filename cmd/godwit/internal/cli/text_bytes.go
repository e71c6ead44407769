package cli

import "fmt"

// units are the size prefixes. They are powers of 1024, as in all flags.
const units = "KMGTP"

// HumanBytes formats a number of bytes with four digits at most.
func HumanBytes(n int64) string {
	if n < 1024 {
		return fmt.Sprintf("%d B", n)
	}
	value := float64(n)
	unit := -1
	for value >= 1023.95 && unit < len(units)-1 {
		value /= 1024
		unit++
	}
	return fmt.Sprintf("%.1f %ciB", value, units[unit])
}
