package shortage

import (
	"bytes"
	"errors"
	"os"
	"strconv"
)

// freeMemory returns how many bytes programs can allocate without swapping.
func freeMemory() (float64, error) {
	content, err := os.ReadFile("/proc/meminfo")
	if err != nil {
		return 0, err
	}
	for line := range bytes.Lines(content) {
		if fields := bytes.Fields(line); len(fields) > 1 && string(fields[0]) == "MemAvailable:" {
			kib, err := strconv.ParseFloat(string(fields[1]), 64)
			return kib * 1024, err
		}
	}
	return 0, errors.ErrUnsupported
}
