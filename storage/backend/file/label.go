package file

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// Names of the extended attributes, or labels. tokenAttr holds a published object's token, size and time. partAttr holds the
// only journal entry of a partial file that has no journal. syncedAttr is set on a partial file with a journal: it
// holds the number of journal bytes that describe durable parts, and the ID of the mount under which the rest was
// written.
//
// Labels are only an optimization. File systems reject them with many different errors, so any error is treated as
// "unsupported".
const (
	tokenAttr  = "user.godwit.token"
	partAttr   = "user.godwit.part"
	syncedAttr = "user.godwit.synced"
)

// markDurable records how many bytes of the journal describe durable parts. It also records the current mount, because
// later writes from this machine can be trusted as long as the file system stays mounted.
func (o *Backend) markDurable(partial *os.File, durable int64) {
	o.setLabel(partial, syncedAttr, strconv.FormatInt(durable, 10)+" "+mountOf(partial))
}

// durableSize returns how many bytes at the start of a journal of the given size describe parts that can be trusted
// without verification. moved is true if the file system has been remounted, or mounted on another machine, since the
// remaining entries were written.
func (o *Backend) durableSize(partial *os.File, size int) (edge int, moved bool) {
	label, _ := o.label(partial, syncedAttr)
	durable, mount, _ := strings.Cut(label, " ")
	here := mountOf(partial)
	if here != "" && mount == here {
		return size, false
	}
	edge, _ = strconv.Atoi(durable) // 0 if the label is missing
	return min(edge, size), here != ""
}

// setToken stores the upload token in an extended attribute of f, with the file's size and a time after which the
// upload does not modify it. That time is written in a short form, so that the label fits in the inode.
func (o *Backend) setToken(f *os.File, token string, size int64, written time.Time) (stored bool) {
	return o.setLabel(f, tokenAttr, token+" "+strconv.FormatInt(size, 10)+" "+strconv.FormatInt(written.UnixMilli()+1, 36))
}

// tokenLabel is the content of tokenAttr. Labels from older versions have no time, and may have no size.
type tokenLabel struct {
	token   string
	written time.Time
}

// token returns the label of a published file of size bytes. It is empty if the file was published with a different
// size.
func (o *Backend) token(f *os.File, size int64) (_ tokenLabel, supported bool) {
	label, supported := o.label(f, tokenAttr)
	token, rest, noted := strings.Cut(label, " ")
	published, stamp, _ := strings.Cut(rest, " ")
	if noted && published != strconv.FormatInt(size, 10) {
		return tokenLabel{}, supported
	}
	written, _ := strconv.ParseInt(stamp, 36, 64) // without a time, the file counts as modified since
	return tokenLabel{token: token, written: time.UnixMilli(written)}, supported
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
