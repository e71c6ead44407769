package translate

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// ToSyncSpec converts and normalizes a sync's settings. If the webhook has no secret, ToSyncSpec generates one by
// calling secretOf with the sync's name, and returns it as made. backends must be the calling client's, because a
// generated sync name depends on the accounts that the client uses.
func (n Names) ToSyncSpec(m *pb.Sync, backends *backend.Resolver, secretOf func(name string) string) (spec plan.Spec, made string, e *errcode.Error) {
	if spec, e = n.readSync(m); e != nil {
		return spec, "", e
	}
	spec.Template.Site = backends.SiteLines(&spec.Template)
	if spec, e = plan.Normalize(spec); e != nil {
		return spec, "", SyncField(e)
	}
	if m.GetWebhook() != nil && m.GetWebhook().GetSecret() == "" {
		made = secretOf(spec.Name)
		spec.Task.Secret = made
	}
	return spec, made, nil
}

// readSync converts a sync's settings without normalizing them.
func (n Names) readSync(m *pb.Sync) (spec plan.Spec, e *errcode.Error) {
	if m == nil {
		return spec, Missing("sync")
	}
	if e := cmp.Or(
		refuseOutputOnly(m, "sync", "status", "run", "counts", "progress", "failures", "error", "pending_deletions", "reason",
			"create_time", "run_time", "finish_time", "success_time", "next_run_time", "task", "unlisted_folders", "paused", "node",
			"namespace", "configured_by", "approved_by", "overdue", "commit", "one_off", "arrival_time", "silent"),
		checkValues(m, "sync"),
		checkValues(m.GetFilter(), "sync.filter"),
	); e != nil {
		return spec, e
	}
	spec = syncFields.Value(m)
	spec.Name = m.GetName()
	spec.DryRun = m.GetDryRun()
	spec.Filter.Files = m.GetFilter().GetFiles()
	for _, read := range []func(*pb.Sync, *plan.Spec) *errcode.Error{readSyncTemplate, readMaxDelete, readSyncChecksums, n.readSyncEnd} {
		if e := read(m, &spec); e != nil {
			return spec, e
		}
	}
	return spec, nil
}

func readSyncTemplate(m *pb.Sync, spec *plan.Spec) (e *errcode.Error) {
	t := m.GetTemplate()
	switch {
	case t == nil:
		return Missing("sync.template")
	case len(t.GetNotifications()) > 0:
		return errcode.Invalid(errcode.Field, "sync.template.notifications", "notifications must be set on the sync, not on its template")
	}
	if spec.Template, e = toTemplateSpec(t); e != nil {
		return inTemplate(e, "sync.template.")
	}
	spec.Template.IfExists = request.IfExists(Word(t.GetIfExists(), ""))
	return nil
}

func readMaxDelete(m *pb.Sync, spec *plan.Spec) *errcode.Error {
	var err error
	switch number, percent := strings.CutSuffix(m.GetMaxDelete(), "%"); {
	case m.GetMaxDelete() == "":
	case m.GetMaxDelete() == "off":
		spec.MaxDelete.Off = true
	case percent:
		spec.MaxDelete.Percent = new(float64)
		*spec.MaxDelete.Percent, err = strconv.ParseFloat(number, 64)
	default:
		spec.MaxDelete.Files = new(int64)
		*spec.MaxDelete.Files, err = strconv.ParseInt(number, 10, 64)
	}
	if err != nil {
		return errcode.Invalid(errcode.Limit, "sync.maxDelete", "deletion limit must be a number of files, a percentage such as 25%%, or off")
	}
	return nil
}

func readSyncChecksums(m *pb.Sync, spec *plan.Spec) *errcode.Error {
	spec.Checksums = make(map[string]content.Checksum, len(m.GetChecksums()))
	for path, text := range m.GetChecksums() {
		sum, e := content.ReadChecksum(text)
		if e != nil {
			return errcode.Invalid(e.Code, "sync.checksums", "%.80q: %s", path, e.Message)
		}
		spec.Checksums[path] = sum
	}
	return nil
}

// readSyncEnd converts the task and the notifications that are triggered when a run finishes.
func (n Names) readSyncEnd(m *pb.Sync, spec *plan.Spec) (e *errcode.Error) {
	if spec.Notifications, e = n.ToNotifications(m.GetNotifications(), "sync.notifications"); e != nil {
		return e
	}
	switch {
	case m.GetWebhook() != nil && m.GetExec() != "":
		return errcode.Invalid(errcode.Field, "sync.exec", "webhook and exec are mutually exclusive")
	case m.GetWebhook() != nil:
		hook, e := ToHook(m.GetWebhook(), "sync.webhook")
		hook.Secret = cmp.Or(hook.Secret, NewSecret()) // replaced when the name is known
		spec.Task = &hook
		return e
	case m.GetExec() == "":
	case n.Commands == nil || !n.Commands(m.GetExec()):
		return errcode.Invalid(errcode.Command, "sync.exec", "command not found in the node configuration")
	default:
		spec.Task = &task.Spec{Kind: task.Exec, Command: m.GetExec()}
	}
	return nil
}

// SyncField rewrites an error's field name to its path in a CreateSync request.
func SyncField(e *errcode.Error) *errcode.Error {
	field, inTemplate := strings.CutPrefix(e.Field, "template.")
	ofEndpoint := strings.HasPrefix(field, "source.") || strings.HasPrefix(field, "destination.")
	if !inTemplate && !ofEndpoint {
		return fieldOf(e, (*pb.Sync)(nil), "sync", nil)
	}
	inner := *e
	inner.Field = field
	if field == "" {
		inner.Field = "sync.template"
		return &inner
	}
	return WithField(&inner, "sync.template.")
}

// ToSyncRules returns the file selection rules that a run of the requested sync would use if it started now.
func ToSyncRules(m *pb.Sync) (*plan.Rules, *errcode.Error) {
	m = proto.CloneOf(m)
	m.Notifications = nil // only the node can validate channel names
	spec, e := Names{}.readSync(m)
	if e == nil {
		e = spec.NormalizeFilter()
	}
	if e != nil {
		return nil, e
	}
	rules := spec.Rules(1, time.Now())
	rules.Now = time.Now
	return rules, nil
}
