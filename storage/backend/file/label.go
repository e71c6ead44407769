package file

import (
	"os"
	"strconv"
	"strings"
)

// These are the names of extended attributes. tokenAttr holds the token and size of a published
// object. partAttr holds the only journal entry of a partial file that has no journal. syncedAttr
// is for a partial file with a journal: it holds the number of journal bytes that describe durable
// parts, and the id of the mount during which the rest was written.
//
// Labels only save work. File systems refuse them with all kinds of errors, so any error counts as a lack of support.
const (
	tokenAttr  = "user.godwit.token"
	partAttr   = "user.godwit.part"
	syncedAttr = "user.godwit.synced"
)

// markDurable records how many bytes of the journal describe durable parts. Later writes by this
// machine are reliable for as long as the file system stays mounted.
func (o *Backend) markDurable(partial *os.File, durable int64) {
	o.setLabel(partial, syncedAttr, strconv.FormatInt(durable, 10)+" "+mountOf(partial))
}

// durableSize returns the length of the journal's prefix whose parts need no verification, given
// the journal's size in bytes. moved reports whether the remaining bytes were written before the
// current mount of the file system.
func (o *Backend) durableSize(partial *os.File, size int) (edge int, moved bool) {
	label, _ := o.label(partial, syncedAttr)
	durable, mount, _ := strings.Cut(label, " ")
	here := mountOf(partial)
	if here != "" && mount == here {
		return size, false
	}
	edge, _ = strconv.Atoi(durable) // 0 without a label
	return min(edge, size), here != ""
}

// setToken notes the token of an object, and the size that it is published with.
func (o *Backend) setToken(f *os.File, token string, size int64) (stored bool) {
	return o.setLabel(f, tokenAttr, token+" "+strconv.FormatInt(size, 10))
}

// token returns the token of a published file of size bytes, or "" if the file was published with a
// different size.
func (o *Backend) token(f *os.File, size int64) (token string, supported bool) {
	label, supported := o.label(f, tokenAttr)
	token, published, noted := strings.Cut(label, " ") // older versions noted no size
	if noted && published != strconv.FormatInt(size, 10) {
		return "", supported
	}
	return token, supported
}

// setLabel sets an extended attribute of f.
func (o *Backend) setLabel(f *os.File, attr, value string) (stored bool) {
	return !o.noXattr && setAttr(f, attr, value) == nil
}

// label returns an extended attribute of f, or "" if it is not set.
func (o *Backend) label(f *os.File, attr string) (value string, supported bool) {
	if o.noXattr {
		return "", false
	}
	value, err := getAttr(f, attr)
	return value, err == nil
}

// removeLabel removes an extended attribute of f, if it is set.
func (o *Backend) removeLabel(f *os.File, attr string) {
	if !o.noXattr {
		removeAttr(f, attr)
	}
}
