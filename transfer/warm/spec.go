package warm

import (
	"cmp"
	"strings"
	"time"

	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/schedule"
)

// Limits of a Spec.
const (
	maxName      = 64
	defaultItems = 1000
	MaxItems     = 5000
	MaxKeep      = 100
	maxVersions  = 10_000  // the most that fit in a record
	MaxList      = 1 << 20 // bytes
	groupPrefix  = "warm-"
	stampLayout  = "20060102-150405"
	templateName = "x"
)

// Spec is the user's specification of a warm set.
type Spec struct {
	Name string
	// Download is the template for all downloads. Its Source is the location of the URL list, or "" if the list is
	// given inline in List. Its Destination is a folder and ends in a slash.
	Download request.Spec
	List     []byte `record:"list"`
	// Group is the template for the completion group of each run.
	Group completion.Spec
	// Every and Cron are the schedule. If neither is set, the set runs only on request.
	Every time.Duration `option:"every"`
	Cron  string        `option:"cron"`
	// MaxItems limits the number of items, and MaxBytes limits their total size. Zero means the default for MaxItems
	// and no limit for MaxBytes.
	MaxItems int   `option:"max_items"`
	MaxBytes int64 `option:"max_bytes"`
	// Keep is how many versions of each item are kept.
	Keep int `option:"keep"`
}

// IsRunID reports whether a completion group ID may belong to a warm set run.
func IsRunID(group string) bool { return strings.HasPrefix(namespace.Plain(group), groupPrefix) }

// GroupID returns the ID of a set's completion group template.
func GroupID(name string) string {
	return namespace.Derive(name, func(name string) string { return groupPrefix + name })
}

// CheckName checks the name of a set.
func CheckName(name string) *errcode.Error {
	if len(name) > maxName || request.CheckID(name) != nil || strings.Contains(name, ".") {
		return errcode.Invalid(errcode.ID, "name", "name must be 1 to 64 letters, digits, hyphens or underscores and start with a letter or digit")
	}
	return nil
}

// Normalize validates s and returns its canonical form, with defaults filled in. Errors name the invalid field as in
// package transfer, with the prefix "download." for fields of the download template.
func Normalize(s Spec) (Spec, *errcode.Error) {
	if e := CheckName(s.Name); e != nil {
		return s, e
	}
	if e := schedule.Check(s.Every, s.Cron); e != nil {
		return s, e
	}
	switch {
	case s.MaxItems < 0 || s.MaxItems > MaxItems:
		return s, errcode.Invalid(errcode.Limit, "max_items", "warm set must not have more than 5000 items")
	case s.MaxBytes < 0:
		return s, errcode.Invalid(errcode.SizeInvalid, "max_bytes", "size limit must be a number of bytes, or 0 for no limit")
	case s.Keep < 0 || s.Keep > MaxKeep:
		return s, errcode.Invalid(errcode.Limit, "keep", "number of versions to keep must be between 1 and 100")
	case len(s.List) > MaxList:
		return s, errcode.Invalid(errcode.TooLarge, "manifest", "list must not exceed 1 MiB")
	case s.Download.Source.URL() == "" && len(s.List) == 0, s.Download.Source.URL() != "" && len(s.List) > 0:
		return s, errcode.Invalid(errcode.Field, "manifest", "specify either a list URL or an inline list")
	}
	s.MaxItems = cmp.Or(s.MaxItems, defaultItems)
	s.Keep = max(1, s.Keep)
	if s.Keep > 1 && s.Keep*s.MaxItems > maxVersions {
		return s, errcode.Invalid(errcode.Limit, "keep", "keep multiplied by max_items must not exceed 10000")
	}
	return s, normalizeDownload(&s)
}

// normalizeDownload validates the download template by applying it to a sample item.
func normalizeDownload(s *Spec) *errcode.Error {
	d := s.Download
	if !appliesToAll(&d) {
		return errcode.Invalid(errcode.Field, "download", "warm set template supports only options that apply to all downloads")
	}
	if !strings.HasSuffix(d.Destination.URL(), "/") {
		d.Destination.Place = place.Of(d.Destination.URL() + "/")
	}
	source := d.Source.URL()
	if source == "" {
		d.Source.Place = place.Of("https://localhost/")
	}
	d.ID = GroupID(s.Name)
	d.IfExists = request.IfExistsOverwrite
	d.Destination.Place = place.Of(d.Destination.URL() + templateName)
	d, e := request.Normalize(d)
	if e != nil {
		named := *e
		named.Field = "download." + e.Field
		return &named
	}
	if source == "" {
		d.Source.Place = place.Place{}
	}
	d.Destination.Place = place.Of(strings.TrimSuffix(d.Destination.URL(), templateName))
	s.Download = d
	return nil
}

// appliesToAll reports whether a template has only options that apply to every download of a warm set.
func appliesToAll(d *request.Spec) bool {
	switch {
	case d.Direction == request.Upload, d.RemoveSource, !d.OnlyReads(), d.HasBody(): // more than a download
	case len(d.Mirrors) > 0, d.HasChecksum(), d.Size != content.UnknownSize, !d.ContinueFrom.IsZero(): // about one file
	case d.CompletionGroup != "", !d.Start.IsZero(), d.WhileAttached: // about one run
	default:
		return true
	}
	return false
}
