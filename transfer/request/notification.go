package request

import (
	"strconv"
	"time"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// ChannelLog is the built-in channel that writes to the node's log.
const ChannelLog = "log"

// maxNotifications is the maximum number of notifications per transfer or set of transfers.
const maxNotifications = 8

// Notification limits: the text size in bytes before and after expansion, the tag size in bytes, and the TTL.
const (
	maxText   = 1 << 10
	maxNotice = 4 << 10
	maxTag    = 64
	maxTTL    = 30 * 24 * time.Hour
)

// Notice holds the values of the variables in a notification's text.
type Notice struct {
	// ID and Status describe the transfer or set. Error describes its failure, if any, in a sentence that ends with the
	// error code.
	ID, Status, Error string
	// Warning explains why a successful transfer needs attention, in the same format as Error. It is appended to every
	// message.
	Warning string
	// Total is the number of transfers that the notice covers. Completed, Failed and Canceled count them by outcome.
	Total, Completed, Failed, Canceled int
}

// NormalizeNotifications applies normalizeNotification to a list of at most 8 notifications and returns the normalized
// list. It does not modify its argument.
func NormalizeNotifications(list []Notification) ([]Notification, *errcode.Error) {
	if len(list) > maxNotifications {
		return nil, errcode.Invalid(errcode.Template, "notifications", "too many notifications: maximum is %d, got %d", maxNotifications, len(list))
	}
	var out []Notification
	for _, n := range list {
		n, err := normalizeNotification(n)
		if err != nil {
			return nil, err
		}
		out = append(out, n)
	}
	return out, nil
}

// normalizeNotification validates a notification, but does not check that its channel is configured on the node. It
// fails with channel.unknown, template.invalid or duration.invalid.
func normalizeNotification(n Notification) (Notification, *errcode.Error) {
	if err := CheckID(n.Channel); err != nil {
		return Notification{}, errcode.Invalid(errcode.Channel, "notifications.channel", "channel must be \"log\" or a channel name from the node configuration")
	}
	if n.Success == "" && n.Failure == "" {
		return Notification{}, errcode.Invalid(errcode.Template, "notifications", "notification requires a success or failure message")
	}
	if err := checkText(n.Success, "notifications.success"); err != nil {
		return Notification{}, err
	}
	if err := checkText(n.Failure, "notifications.failure"); err != nil {
		return Notification{}, err
	}
	if len(n.Tag) > maxTag || !chars.Only(n.Tag, "_.-") {
		return Notification{}, errcode.Invalid(errcode.Template, "notifications.tag",
			"tag must be at most %d letters, digits, dots, hyphens or underscores", maxTag)
	}
	if n.TTL < 0 || n.TTL > maxTTL {
		return Notification{}, errcode.Invalid(errcode.Duration, "notifications.ttl", "notification lifetime must be between 0 and %d days", maxTTL/(24*time.Hour))
	}
	return n, nil
}

func checkText(text, field string) *errcode.Error {
	if len(text) > maxText || !chars.Plain(text) {
		return errcode.Invalid(errcode.Template, field, "notification text must be a single line of at most %d bytes", maxText)
	}
	_, err := ExpandTemplate(text, field, Notice{}.values())
	return err
}

// Render expands the variables in a notification template. It fails with template.invalid if the template is malformed,
// which can happen only if it was never validated.
func (n Notice) Render(text string) (string, *errcode.Error) {
	out, err := ExpandTemplate(text, "text", n.values())
	return WithWarning(out, n.Warning), err
}

// WithWarning returns the final text of a notification, with warning appended if it is not empty. Without the warning,
// a text such as "{id} has arrived" would suggest plain success. An empty text stays empty, because it is not sent.
func WithWarning(text, warning string) string {
	if text != "" && warning != "" {
		text += " (needs attention: " + warning + ")"
	}
	return chars.Cut(chars.Printable(text), maxNotice)
}

func (n Notice) values() map[string]string {
	return map[string]string{
		"id":        namespace.Plain(n.ID),
		"status":    n.Status,
		"error":     n.Error,
		"total":     strconv.Itoa(n.Total),
		"completed": strconv.Itoa(n.Completed),
		"failed":    strconv.Itoa(n.Failed),
		"canceled":  strconv.Itoa(n.Canceled),
	}
}
