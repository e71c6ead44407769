package config

import (
	"reflect"
	"slices"
)

// reloaded are the keys whose changes take effect in a running node.
var reloaded = []string{"limit-rate", "links", "hosts", "host-connections", "request-rate"}

// NeedRestart returns the keys that a reload ignores and that differ between c, which is validated, and next,
// which is not. It returns an *[Error] if it finds a value in next with which a node would not start.
func (c *Config) NeedRestart(next Config) ([]string, error) {
	// Validate would also look at the file roots, and hang on a frozen mount.
	if err := next.fillDefaults(); err != nil {
		return nil, err
	}
	running := configFields(reflect.ValueOf(c).Elem())
	var keys []string
	for key, value := range configFields(reflect.ValueOf(next)) {
		if !slices.Contains(reloaded, key) && !reflect.DeepEqual(value.Interface(), running[key].Interface()) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys, nil
}
