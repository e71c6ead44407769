package taskactor

import (
	"cmp"
	"math"

	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
	"godwit/transfer/task"
)

// hostRequests is the default limit on a node's concurrent webhook requests to one host.
const hostRequests = 8

// semaphore returns the semaphore for a task's host or command. If a configuration reload changes the limit, a new
// semaphore is used.
func (d *Deliverer) semaphore(spec *task.Spec) chan struct{} {
	host := hostlimit.KeyOf(place.Of(spec.URL))
	if spec.Kind == task.Notification && d.Actions.Channel != nil {
		channel, _ := d.Actions.Channel(spec.Channel)
		host = hostlimit.KeyOf(place.Of(channel.URL))
	}
	limit := 0
	if host != "" {
		limit = cmp.Or(d.HostRules().Listed(host).Connections, hostRequests)
	} else if d.Actions.Limit != nil {
		limit = d.Actions.Limit(spec.Command)
	}
	s, _ := d.semaphores.LoadOrStore([...]any{host, spec.Command, limit}, make(chan struct{}, cmp.Or(limit, math.MaxInt32)))
	return s.(chan struct{})
}
