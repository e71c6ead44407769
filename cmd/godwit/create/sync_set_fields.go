package create

import (
	"slices"
	"strings"

	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// settingFields has the field of UpdateSync for each flag of sync set. "*" stands for each end that is not local.
var settingFields = map[string]string{
	"any-index":           "any_index",
	"archive-dir":         "archive_dir",
	"backup-dir":          "backup_dir",
	"backup-suffix":       "backup_suffix",
	"checksum-file":       "checksums",
	"compare":             "compare",
	"connections":         "template.connections",
	"cron":                "cron",
	"delete":              "delete",
	"delete-excluded":     "delete_excluded",
	"dest-header":         "template.destination.headers",
	"dest-user":           "template.destination.headers",
	"done-file":           "done_file",
	"empty-dirs":          "empty_dirs",
	"every":               "every",
	"exclude":             excludeField,
	"exclude-from":        excludeField,
	"exec":                "exec",
	"expect-every":        "expect_every",
	"files-from":          "filter.files",
	"header":              "*.headers",
	"host-connections":    "*.host_limits.connections",
	"if-exists":           "if_exists",
	"ignore-errors":       "ignore_errors",
	"ignore-size":         "template.ignore_size",
	"include":             "filter.include",
	"include-from":        "filter.include",
	"inplace":             "template.upload.inplace",
	"keep-runs":           "keep_runs",
	"limit-rate":          "template.limit_rate",
	"links":               "links",
	"max-age":             "filter.max_age",
	"max-delete":          "max_delete",
	"max-size":            "filter.max_size",
	"min-age":             "filter.min_age",
	"min-size":            "filter.min_size",
	"no-metadata":         "template.no_metadata",
	"notify":              "notifications",
	"outbox":              "outbox",
	"perms":               "perms",
	"priority":            "template.priority",
	"remove-source":       "remove_source",
	"request-rate":        "*.host_limits.request_rate",
	"retries":             "template.retries",
	"retry-for":           "template.retry_for",
	"s3-header":           "template.object_headers",
	"skip-archived":       "skip_archived",
	"sort-first":          "sort_first",
	"source-header":       "template.source.headers",
	"source-user":         "template.source.headers",
	"stable-for":          "stable_for",
	"storage-class":       "template.object_headers",
	"total-rate":          "template.total_rate",
	"update":              "update",
	"user":                "*.headers",
	"webhook":             "webhook",
	"webhook-secret-file": "webhook",
}

// changedFields returns the fields that the command line sets or unsets. Environment variables change none.
func (inv *invocation) changedFields(old *pb.Transfer) ([]string, error) {
	var fields []string
	for _, f := range inv.typedFlags() {
		if field := settingFields[f.name]; field != "" {
			fields = append(fields, field)
		}
	}
	for _, name := range inv.unsetNames() {
		if err := inv.checkUnset(name); err != nil {
			return nil, err
		}
		fields = append(fields, settingFields[name])
	}
	if len(fields) == 0 {
		return nil, cli.Usagef("give at least one setting, such as --cron or --exclude")
	}
	return forEachEnd(fields, old)
}

// unsetNames returns the flags that --unset names.
func (inv *invocation) unsetNames() []string {
	names := strings.FieldsFunc(strings.Join(inv.unset, ","), func(r rune) bool { return r == ',' })
	for i, name := range names {
		names[i] = strings.TrimPrefix(name, "--")
	}
	return names
}

func (inv *invocation) checkUnset(name string) error {
	field := settingFields[name]
	switch {
	case field == "" || name == "webhook-secret-file":
		return cli.Usagef("--unset: %q is not a flag of this command that has a default", name)
	case field == excludeField && (inv.isTyped("exclude") || inv.isTyped("exclude-from")): // replaces the list
	case slices.ContainsFunc(inv.givenFlags(), func(f flag) bool { return settingFields[f.name] == field }):
		return cli.Usagef("--%s is both given and unset", name)
	case name == "storage-class":
		return cli.Usagef("the storage class is one of the object headers; remove them all with --unset s3-header")
	case strings.HasSuffix(name, "user"):
		return cli.Usagef("the login is one of the headers; remove them all with --unset %sheader", strings.TrimSuffix(name, "user"))
	}
	return nil
}

// forEachEnd replaces the "*" of fields.
func forEachEnd(fields []string, t *pb.Transfer) (all []string, _ error) {
	for _, field := range fields {
		rest, ofEnds := strings.CutPrefix(field, "*")
		if !ofEnds {
			all = append(all, field)
			continue
		}
		before := len(all)
		if place.SchemeOf(t.GetSource().GetUrl()).OverNetwork() {
			all = append(all, "template.source"+rest)
		}
		if place.SchemeOf(t.GetDestination().GetUrl()).OverNetwork() {
			all = append(all, "template.destination"+rest)
		}
		if len(all) == before {
			return nil, cli.Usagef("both folders of the sync are local, so it has no login, headers or limits of a host")
		}
	}
	return all, nil
}
