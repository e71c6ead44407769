package config

import (
	"reflect"
	"slices"
)

// reloaded lists the keys that can be changed without a restart.
var reloaded = []string{"limit-rate", "links", "hosts", "host-connections", "request-rate"}

// NeedRestart returns the keys that differ between c and next and that a reload does not apply. c must be validated;
// next need not be. It returns an *[Error] if it finds a value in next that would prevent the node from starting.
func (c *Config) NeedRestart(next Config) ([]string, error) {
	// Do not call Validate, which also accesses the file roots and would hang on an unresponsive mount.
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
