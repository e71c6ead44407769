package cli

import (
	"slices"
	"strings"

	pb "godwit/protos/godwit/v1"
)

// ParseHeaders parses lines like 'Name: value' and omits connection headers. Its errors never contain a
// value, which may be a credential.
func ParseHeaders(lines []string) ([]*pb.Header, error) {
	var headers []*pb.Header
	for _, line := range lines {
		name, value, found := strings.Cut(line, ":")
		if !found {
			name, found = strings.CutSuffix(line, ";") // curl's form for an empty value
		}
		if !found {
			return nil, Usagef("invalid header: expected 'Name: value'")
		}
		name = strings.TrimSpace(name)
		if slices.Contains(connectionHeaders, strings.ToLower(name)) {
			continue
		}
		headers = append(headers, &pb.Header{Name: name, Value: strings.TrimSpace(value)})
	}
	return headers, nil
}

// connectionHeaders lists connection-level headers. They are ignored because curl commands copied from a browser
// include them.
var connectionHeaders = []string{"connection", "content-length", "expect", "keep-alive", "proxy-connection", "te"}

// ParseLabels parses the key=value pairs of a --label flag.
func ParseLabels(pairs []string) (map[string]string, error) {
	if len(pairs) == 0 {
		return nil, nil
	}
	labels := make(map[string]string, len(pairs))
	for _, pair := range pairs {
		key, value, found := strings.Cut(pair, "=")
		if !found {
			return nil, Usagef("invalid label %q: expected key=value", pair)
		}
		labels[key] = value
	}
	return labels, nil
}

// NotifyWithoutServer is the warning for --notify without --server. Only a service has notification channels and a log,
// so the notification would go unseen.
const NotifyWithoutServer = "--notify has no effect without --server"

// ParseNotifications parses notifications of the form CHANNEL:SUCCESS|FAILURE.
func ParseNotifications(lines []string) ([]*pb.Notification, error) {
	var out []*pb.Notification
	for _, line := range lines {
		channel, texts, found := strings.Cut(line, ":")
		success, failed, _ := strings.Cut(texts, "|")
		success = strings.TrimSpace(success)
		failed = strings.TrimSpace(failed)
		hasMessage := success != "" || failed != ""
		if !found || channel == "" || !hasMessage {
			return nil, Usagef("invalid notification %q: expected 'CHANNEL:SUCCESS|FAILURE' with at least one message", line)
		}
		out = append(out, &pb.Notification{Channel: strings.TrimSpace(channel), Success: success, Failure: failed})
	}
	return out, nil
}
