package groups

import (
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// webhookFlags holds the flags that configure a task's webhook.
type webhookFlags struct {
	url, secretFile, format, timeout string
	headers                          []string
	summary                          bool
}

func (f *webhookFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVar(&f.url, "webhook", "", "call this `URL` when all members finish")
	fs.StringArrayVarP(&f.headers, "webhook-header", "H", nil, "send the header `'Name: value'` to the webhook, such as Authorization (repeatable)")
	fs.StringVar(&f.secretFile, "webhook-secret-file", "", "read the webhook signing secret (whsec_…) from this `file` (default: generate one)")
	cli.AddWord(cmd, &f.format, "webhook-format", "", "event format, described in docs/tasks.md (default cloudevents)", "cloudevents", "json", "binary")
	fs.BoolVar(&f.summary, "webhook-summary", false, "send counts and a URL instead of the full list of transfers")
	fs.StringVar(&f.timeout, "webhook-timeout", "", "maximum `duration` to wait for a response, up to 10m (default 30s)")
}

func (f *webhookFlags) message() (*pb.Webhook, error) {
	bare, userinfo := place.CutLogin(f.url)
	hook := &pb.Webhook{Url: bare}
	if f.format != "" {
		hook.Format = cli.Enum[pb.Webhook_Format](pb.Webhook_Format_value, f.format).Enum()
	}
	if f.summary {
		hook.Summary = &f.summary
	}
	headers, err := cli.ParseHeaders(f.headers)
	if err != nil {
		return nil, err
	}
	hook.Headers = login.Add(headers, userinfo)
	if f.timeout != "" {
		timeout, err := cli.ParseDuration(f.timeout)
		if err != nil {
			return nil, cli.Usagef("--webhook-timeout: %v", err)
		}
		hook.Timeout = durationpb.New(timeout)
	}
	if f.secretFile == "" {
		return hook, nil
	}
	// Reject an empty file. Passing on an empty secret would make the server generate one, which is not what the user
	// asked for.
	hook.Secret, err = cli.ReadSecret("--webhook-secret-file", f.secretFile)
	if err == nil && hook.GetSecret() == "" {
		err = cli.Usagef("--webhook-secret-file: file is empty")
	}
	return hook, err
}
