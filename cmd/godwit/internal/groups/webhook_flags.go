package groups

import (
	"github.com/spf13/cobra"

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
	if hook.Timeout, err = cli.OptionalDuration("--webhook-timeout", f.timeout); err != nil {
		return nil, err
	}
	hook.Secret, err = cli.ReadWebhookSecret(f.secretFile)
	return hook, err
}
