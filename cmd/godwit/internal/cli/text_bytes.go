package cli

import "fmt"

// units lists the size prefixes. They stand for powers of 1024, as they do in flag values.
const units = "KMGTP"

// HumanBytes formats a byte count using binary units, such as "1.5 MiB", with at most four digits before the decimal
// point.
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
