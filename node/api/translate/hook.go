package translate

import (
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// ToHook reads a webhook that a task calls; field is its name in the request.
func ToHook(m *pb.Webhook, field string) (task.Spec, *errcode.Error) {
	spec := task.Spec{Kind: task.Webhook, URL: m.GetUrl(), Secret: m.GetSecret()}
	if e := knownWord(m.GetFormat(), field+".format"); e != nil {
		return spec, e
	}
	timeout, e := toDuration(m.GetTimeout(), field+".timeout")
	spec.Hook = task.Hook{
		Headers: toHeaders(m.GetHeaders()),
		Format:  task.Format(Word(m.GetFormat(), "")),
		Summary: m.GetSummary(),
		Timeout: timeout,
	}
	return spec, e
}

// ofTasksOnly reports whether a webhook has settings that only the webhooks of tasks support.
func ofTasksOnly(m *pb.Webhook) bool {
	return len(m.GetHeaders()) > 0 || m.GetFormat() != 0 || m.GetSummary() || m.GetTimeout() != nil
}
