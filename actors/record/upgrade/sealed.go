package upgrade

import "bytes"

// WarmSetPrefix starts the sealed settings of every warm set. No protobuf message starts with a zero byte, so releases
// up to 0.3.0 fail to decode the set instead of ignoring its namespace or options. Nothing else would stop them: a warm
// set has no envelope with a format, and they do not check the format of the cluster.
const WarmSetPrefix = "\x00\x00"

// Sealed returns the protobuf message in decrypted settings. Releases 0.3.0 to 0.10.0 put one or two zero bytes before
// the settings of any job with an option that their predecessors would have ignored.
func Sealed(plain []byte) []byte { return bytes.TrimLeft(plain, "\x00") }
