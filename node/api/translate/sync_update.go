package translate

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/internal/protofield"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/task"
)

// WithFoldersOf returns a copy of values with the source and destination folders taken from spec.
func WithFoldersOf(spec *plan.Spec, values *pb.Sync) *pb.Sync {
	at := func(end place.End, given *pb.Endpoint) *pb.Endpoint {
		return &pb.Endpoint{Url: end.URL(), Remote: end.Account.Remote, Headers: given.GetHeaders(), HostLimits: given.GetHostLimits()}
	}
	m := proto.CloneOf(values)
	m.Template = cmp.Or(m.GetTemplate(), &pb.Transfer{})
	m.Template.Source = at(spec.Template.Source, m.GetTemplate().GetSource())
	m.Template.Destination = at(spec.Template.Destination, m.GetTemplate().GetDestination())
	return m
}

// UpdateSyncSpec copies the listed fields from values into a copy of old, and normalizes the result. values must come
// from [WithFoldersOf].
func (n Names) UpdateSyncSpec(old *plan.Spec, values *pb.Sync, fields []string) (plan.Spec, *errcode.Error) {
	if len(fields) == 0 {
		return plan.Spec{}, Missing("updateMask")
	}
	given, e := n.readSync(values)
	if e != nil {
		return plan.Spec{}, e
	}
	next := *old
	for _, field := range fields {
		if !copySyncField(&next, &given, field) {
			return plan.Spec{}, errcode.Invalid(errcode.Field, "updateMask", "%.80q cannot be updated individually; create the sync again with the replace option", field)
		}
	}
	return old.Updated(next, fields)
}

// WithProxyVariables returns a copy of a sync's settings with the proxy environment variables replaced by those in m.
func WithProxyVariables(old *plan.Spec, m *pb.Network) (*plan.Spec, error) {
	variables, e := toNetwork(m)
	if e != nil {
		return nil, e
	}
	next := *old
	next.Template.Source.TakeProxyVariables(&variables)
	next.Template.Destination.TakeProxyVariables(&variables)
	return &next, nil
}

// copySyncField copies the setting selected by an update mask path, and reports whether that setting can be updated.
func copySyncField(to, from *plan.Spec, path string) bool {
	if set := syncSetters[path]; set != nil {
		set(to, from)
		return true
	}
	if rest, ok := strings.CutPrefix(path, "template."); ok {
		return protofield.Copy(&to.Template, &from.Template, protofield.Tags{"template"}, rest)
	}
	return protofield.Copy(to, from, protofield.API, path)
}

// syncSetters copy the settings that do not map to a single tagged field. The folders and their network settings are
// deliberately omitted, because changing them would send the stored credentials to another server.
var syncSetters = map[string]func(to, from *plan.Spec){
	"filter":        func(to, from *plan.Spec) { to.Filter = from.Filter },
	"filter.files":  func(to, from *plan.Spec) { to.Filter.Files = from.Filter.Files },
	"max_delete":    func(to, from *plan.Spec) { to.MaxDelete = from.MaxDelete },
	"checksums":     func(to, from *plan.Spec) { to.Checksums = from.Checksums },
	"notifications": func(to, from *plan.Spec) { to.Notifications = from.Notifications },

	"template.upload.inplace": func(to, from *plan.Spec) { to.Template.Outgoing.InPlace = from.Template.Outgoing.InPlace },

	"template.source.host_limits.connections": func(to, from *plan.Spec) {
		to.Template.Source.HostLimits.Connections = from.Template.Source.HostLimits.Connections
	},
	"template.source.host_limits.request_rate": func(to, from *plan.Spec) {
		to.Template.Source.HostLimits.RequestRate = from.Template.Source.HostLimits.RequestRate
	},
	"template.destination.host_limits.connections": func(to, from *plan.Spec) {
		to.Template.Destination.HostLimits.Connections = from.Template.Destination.HostLimits.Connections
	},
	"template.destination.host_limits.request_rate": func(to, from *plan.Spec) {
		to.Template.Destination.HostLimits.RequestRate = from.Template.Destination.HostLimits.RequestRate
	},

	"webhook":                 func(to, from *plan.Spec) { setTask(to, from, task.Webhook) },
	"exec":                    func(to, from *plan.Spec) { setTask(to, from, task.Exec) },
	"template.object_headers": func(to, from *plan.Spec) { setHeaders(&to.Template.ObjectHeaders, from.Template.ObjectHeaders) },
	"template.source.headers": func(to, from *plan.Spec) { setHeaders(&to.Template.Source.Headers, from.Template.Source.Headers) },
	"template.destination.headers": func(to, from *plan.Spec) {
		setHeaders(&to.Template.Destination.Headers, from.Template.Destination.Headers)
	},
	"template.limit_rate":          setRate,
	"template.limit_rate_schedule": setRate,
	"template.total_rate":          setTotalRate,
}

// setTask copies the sync's task from one spec to another if it is of the given kind. If from has no task of that kind,
// setTask removes any such task from to.
func setTask(to, from *plan.Spec, kind task.Kind) {
	switch {
	case from.Task != nil && from.Task.Kind == kind:
		to.Task = from.Task
	case to.Task != nil && to.Task.Kind == kind:
		to.Task = nil
	}
}

// setHeaders replaces the headers that have the given names, or removes all if none is given.
func setHeaders(headers *[]place.Header, given []place.Header) {
	replaced := func(old place.Header) bool {
		return len(given) == 0 || slices.ContainsFunc(given, func(h place.Header) bool { return strings.EqualFold(h.Name, old.Name) })
	}
	*headers = slices.Concat(slices.DeleteFunc(slices.Clone(*headers), replaced), given)
}

func setRate(to, from *plan.Spec) {
	to.Template.RateLimit = from.Template.RateLimit
	to.Template.RateSchedule = from.Template.RateSchedule
}

func setTotalRate(to, from *plan.Spec) {
	to.Template.TotalRate = from.Template.TotalRate
	to.Template.TotalRateKey = from.Template.TotalRateKey
}
