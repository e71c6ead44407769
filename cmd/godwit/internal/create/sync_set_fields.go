package create

import (
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// changedFields returns the fields that the command line sets or unsets. Environment variables are ignored.
func (inv *invocation) changedFields(old *pb.Transfer) ([]string, error) {
	var fields []string
	for _, f := range inv.typedFlags() {
		if f.field != "" {
			fields = append(fields, f.field)
		}
	}
	for _, name := range inv.unsetNames() {
		if err := inv.checkUnset(name); err != nil {
			return nil, err
		}
		fields = append(fields, inv.rows[name].field)
	}
	if len(fields) == 0 {
		return nil, cli.Usagef("specify at least one setting, such as --cron or --exclude")
	}
	return forEachEnd(fields, old)
}

// unsetNames returns the flag names passed to --unset.
func (inv *invocation) unsetNames() []string {
	names := strings.FieldsFunc(strings.Join(inv.unset, ","), func(r rune) bool { return r == ',' })
	for i, name := range names {
		names[i] = strings.TrimPrefix(name, "--")
	}
	return names
}

func (inv *invocation) checkUnset(name string) error {
	field := inv.rows[name].field
	switch {
	case field == "" || name == "webhook-secret-file":
		return cli.Usagef("--unset: %q is not a flag that can be reset", name)
	case field == excludeField && (inv.isTyped("exclude") || inv.isTyped("exclude-from")): // replaces the list
	case slices.ContainsFunc(inv.givenFlags(), func(f flag) bool { return f.field == field }):
		return cli.Usagef("cannot both set and unset --%s", name)
	case name == "storage-class":
		return cli.Usagef("storage class is stored as an object header; use --unset s3-header to remove all object headers")
	case strings.HasSuffix(name, "user"):
		return cli.Usagef("cannot unset credentials separately from other headers; use --unset %sheader to remove all headers", strings.TrimSuffix(name, "user"))
	}
	return nil
}

// forEachEnd replaces each field path that starts with "*" with one path for the source of t and one for its
// destination. Local endpoints are skipped, and it is an error if both are local.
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
			return nil, cli.Usagef("cannot set credentials, headers or host limits on a sync between local folders")
		}
	}
	return all, nil
}
