package config

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
)

// MachineFolder returns the data folder that only this machine uses, below one that several machines see. Its name has the
// host name and a hash of the machine's id, because clones of one image often have either in common.
func MachineFolder(shared string) string {
	host, _ := os.Hostname()
	id, _ := os.ReadFile("/etc/machine-id") // the system may have no such file
	sum := sha256.Sum256(id)
	return filepath.Join(shared, "machines", fmt.Sprintf("%s-%x", nodeName(host), sum[:4]))
}
