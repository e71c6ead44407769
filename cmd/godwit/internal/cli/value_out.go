package cli

import "godwit/transfer/place"

// Out is the value of get's -O. In wget the flag names the destination. In curl it has no value, and is
// repeated before each URL.
type Out struct {
	// Path is the last value that is a destination.
	Path string
	// URLs are the values that are URLs on a server, and therefore sources.
	URLs []string
}

// String implements pflag.Value.
func (o *Out) String() string { return o.Path }

// Type implements pflag.Value.
func (o *Out) Type() string { return "string" }

// Set implements pflag.Value.
func (o *Out) Set(text string) error {
	if place.SchemeOf(text).HasHost() {
		o.URLs = append(o.URLs, text)
	} else {
		o.Path = text
	}
	return nil
}
