package cli

import "godwit/transfer/place"

// Out is the value of the get command's -O flag. It supports both wget's usage, where -O takes the destination, and
// curl's, where -O takes no value and is repeated before each URL.
type Out struct {
	// Path is the last destination given.
	Path string
	// URLs holds the values that are server URLs. They are treated as sources.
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
