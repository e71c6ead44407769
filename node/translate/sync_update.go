package translate

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/internal/protofield"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
	"godwit/transfer/task"
)

// WithFoldersOf returns a copy of the new values for a sync, with the folders of that sync.
func WithFoldersOf(spec *syncs.Spec, values *pb.Sync) *pb.Sync {
	at := func(end place.End, given *pb.Endpoint) *pb.Endpoint {
		return &pb.Endpoint{Url: end.URL(), Remote: end.Account.Remote, Headers: given.GetHeaders(), HostLimits: given.GetHostLimits()}
	}
	m := proto.CloneOf(values)
	m.Template = cmp.Or(m.GetTemplate(), &pb.Transfer{})
	m.Template.Source = at(spec.Template.Source, m.GetTemplate().GetSource())
	m.Template.Destination = at(spec.Template.Destination, m.GetTemplate().GetDestination())
	return m
}

// UpdateSyncSpec returns the normalized settings in which some fields have the values from [WithFoldersOf].
func (n Names) UpdateSyncSpec(old *syncs.Spec, values *pb.Sync, fields []string) (syncs.Spec, *errcode.Error) {
	if len(fields) == 0 {
		return syncs.Spec{}, Missing("updateMask")
	}
	given, e := n.readSync(values)
	if e != nil {
		return syncs.Spec{}, e
	}
	next := *old
	for _, field := range fields {
		if set := syncSetters[field]; set != nil {
			set(&next, &given)
		} else if !protofield.Copy(&next.Options, &given.Options, field) {
			return syncs.Spec{}, errcode.Invalid(errcode.Field, "updateMask", "%.80q is not a setting that can be changed alone; create the sync again with replace", field)
		}
	}
	return old.Updated(next, fields)
}

// syncSetters copy the settings other than [syncs.Options]. The folders and their network settings are missing,
// because a change would send the stored logins to another server.
var syncSetters = map[string]func(to, from *syncs.Spec){
	"filter":          func(to, from *syncs.Spec) { to.Filter = from.Filter },
	"filter.include":  func(to, from *syncs.Spec) { to.Filter.Include = from.Filter.Include },
	"filter.exclude":  func(to, from *syncs.Spec) { to.Filter.Exclude = from.Filter.Exclude },
	"filter.files":    func(to, from *syncs.Spec) { to.Filter.Files = from.Filter.Files },
	"filter.min_size": func(to, from *syncs.Spec) { to.Filter.MinSize = from.Filter.MinSize },
	"filter.max_size": func(to, from *syncs.Spec) { to.Filter.MaxSize = from.Filter.MaxSize },
	"filter.min_age":  func(to, from *syncs.Spec) { to.Filter.MinAge = from.Filter.MinAge },
	"filter.max_age":  func(to, from *syncs.Spec) { to.Filter.MaxAge = from.Filter.MaxAge },
	"compare":         func(to, from *syncs.Spec) { to.Compare = from.Compare },
	"if_exists":       func(to, from *syncs.Spec) { to.IfExists = from.IfExists },
	"delete":          func(to, from *syncs.Spec) { to.Delete = from.Delete },
	"max_delete":      func(to, from *syncs.Spec) { to.MaxDelete = from.MaxDelete },
	"backup_dir":      func(to, from *syncs.Spec) { to.BackupDir = from.BackupDir },
	"links":           func(to, from *syncs.Spec) { to.Links = from.Links },
	"perms":           func(to, from *syncs.Spec) { to.Perms = from.Perms },
	"checksums":       func(to, from *syncs.Spec) { to.Checksums = from.Checksums },
	"stable_for":      func(to, from *syncs.Spec) { to.StableFor = from.StableFor },
	"every":           func(to, from *syncs.Spec) { to.Every = from.Every },
	"cron":            func(to, from *syncs.Spec) { to.Cron = from.Cron },
	"expect_every":    func(to, from *syncs.Spec) { to.ExpectEvery = from.ExpectEvery },
	"notifications":   func(to, from *syncs.Spec) { to.Notifications = from.Notifications },

	"template.priority":       func(to, from *syncs.Spec) { to.Template.Priority = from.Template.Priority },
	"template.cost_policy":    func(to, from *syncs.Spec) { to.Template.Cost = from.Template.Cost },
	"template.connections":    func(to, from *syncs.Spec) { to.Template.Connections = from.Template.Connections },
	"template.part_size":      func(to, from *syncs.Spec) { to.Template.PartSize = from.Template.PartSize },
	"template.retries":        func(to, from *syncs.Spec) { to.Template.Retries = from.Template.Retries },
	"template.retry_for":      func(to, from *syncs.Spec) { to.Template.RetryFor = from.Template.RetryFor },
	"template.labels":         func(to, from *syncs.Spec) { to.Template.Labels = from.Template.Labels },
	"template.ignore_size":    func(to, from *syncs.Spec) { to.Template.IgnoreSize = from.Template.IgnoreSize },
	"template.no_metadata":    func(to, from *syncs.Spec) { to.Template.NoMetadata = from.Template.NoMetadata },
	"template.upload.inplace": func(to, from *syncs.Spec) { to.Template.Outgoing.InPlace = from.Template.Outgoing.InPlace },

	"template.source.host_limits.connections": func(to, from *syncs.Spec) {
		to.Template.Source.HostLimits.Connections = from.Template.Source.HostLimits.Connections
	},
	"template.source.host_limits.request_rate": func(to, from *syncs.Spec) {
		to.Template.Source.HostLimits.RequestRate = from.Template.Source.HostLimits.RequestRate
	},
	"template.destination.host_limits.connections": func(to, from *syncs.Spec) {
		to.Template.Destination.HostLimits.Connections = from.Template.Destination.HostLimits.Connections
	},
	"template.destination.host_limits.request_rate": func(to, from *syncs.Spec) {
		to.Template.Destination.HostLimits.RequestRate = from.Template.Destination.HostLimits.RequestRate
	},

	"webhook":                 func(to, from *syncs.Spec) { setTask(to, from, task.Webhook) },
	"exec":                    func(to, from *syncs.Spec) { setTask(to, from, task.Exec) },
	"template.object_headers": func(to, from *syncs.Spec) { setHeaders(&to.Template.ObjectHeaders, from.Template.ObjectHeaders) },
	"template.source.headers": func(to, from *syncs.Spec) { setHeaders(&to.Template.Source.Headers, from.Template.Source.Headers) },
	"template.destination.headers": func(to, from *syncs.Spec) {
		setHeaders(&to.Template.Destination.Headers, from.Template.Destination.Headers)
	},
	"template.limit_rate":          setRate,
	"template.limit_rate_schedule": setRate,
	"template.total_rate":          setTotalRate,
}

// setTask replaces the task, or removes it if it is of the given kind.
func setTask(to, from *syncs.Spec, kind task.Kind) {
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

func setRate(to, from *syncs.Spec) {
	to.Template.RateLimit = from.Template.RateLimit
	to.Template.RateSchedule = from.Template.RateSchedule
}

func setTotalRate(to, from *syncs.Spec) {
	to.Template.TotalRate = from.Template.TotalRate
	to.Template.TotalRateKey = from.Template.TotalRateKey
}
