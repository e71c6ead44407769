package translate

import (
	"cmp"
	"slices"
	"strings"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

// ToWarmSpec converts a requested warm set. warm.Normalize validates the values.
func (n Names) ToWarmSpec(m *pb.WarmSet) (spec warm.Spec, e *errcode.Error) {
	if m == nil {
		return spec, Missing("warmSet")
	}
	if e := refuseOutputOnly(m, "warmSet", "running", "run", "create_time", "run_time", "success_time", "next_run_time", "error", "counts", "left_out", "items", "list_warnings", "reasons"); e != nil {
		return spec, e
	}
	if e := warm.CheckName(m.GetName()); e != nil {
		return spec, WarmField(e)
	}
	if e := checkValues(m, "warmSet"); e != nil {
		return spec, e
	}
	spec = warmFields.Value(m)
	spec.Name = m.GetName()
	spec.List = m.GetManifest()
	if spec.Download, e = toTemplateSpec(m.GetDownload()); e != nil {
		return spec, inTemplate(e, "warmSet.download.")
	}
	if m.GetDownload().GetPriority() == 0 {
		spec.Download.Priority = request.PriorityLow
	}
	if m.GetDownload().GetCostPolicy() == 0 {
		spec.Download.Cost = request.CostUnrestrictedOnly
	}
	group := cmp.Or(m.GetCompletionGroup(), &pb.CompletionGroup{})
	if group.GetId() != "" || group.GetDeadline() != nil || group.GetAutoEnableAfter() != nil {
		return spec, errcode.FieldErrorf(errcode.Field, "warmSet.completionGroup",
			"id, deadline and autoEnableAfter cannot be set: each run creates its own group")
	}
	group.Id = warm.GroupID(spec.Name)
	made := ""
	if spec.Group, made, e = n.ToCompletionSpec(group); e != nil {
		e.Field = "warmSet." + e.Field
		return spec, e
	}
	if made != "" {
		spec.Group.Task.Secret = ""
	}
	return spec, nil
}

// WarmField rewrites an error's field name to its path in the request.
func WarmField(e *errcode.Error) *errcode.Error {
	if field, found := strings.CutPrefix(e.Field, "download."); found {
		inner := *e
		inner.Field = field
		return WithField(&inner, "warmSet.download.")
	}
	return fieldOf(e, (*pb.WarmSet)(nil), "warmSet", nil)
}

// ToWarmSet returns the API message for a warm set.
func ToWarmSet(s warm.State) *pb.WarmSet {
	ns, name := namespace.Split(s.Spec.Name)
	m := &pb.WarmSet{
		Name:            name,
		Download:        fromTemplate(&s.Spec.Download),
		CompletionGroup: &pb.CompletionGroup{Notifications: fromNotifications(s.Spec.Group.Notifications)},
		Running:         s.Running,
		Run:             namespace.Plain(s.Run),
		CreateTime:      moment(s.Created),
		RunTime:         moment(s.Started),
		SuccessTime:     moment(s.Succeeded),
		NextRunTime:     moment(s.Next),
		LeftOut:         int32(s.Omitted),
		ListWarnings:    s.ListWarnings,
		Counts:          map[string]int32{},
	}
	warmFields.Encode(m, &s.Spec)
	m.Error = ErrorIn(ns, s.Err)
	showTask(m.CompletionGroup, s.Spec.Group.Task)
	for i := range s.Items {
		item := toWarmItem(ns, &s.Items[i])
		m.Items = append(m.Items, item)
		m.Counts[strings.ToLower(Word(item.GetOutcome(), "pending"))]++
	}
	return m
}

func toWarmItem(ns string, i *warm.Item) *pb.WarmItem {
	m := &pb.WarmItem{
		Url:      place.RedactLocation(i.URL),
		Outcome:  enumValue[pb.WarmItem_Outcome](pb.WarmItem_Outcome_value, string(i.Outcome)),
		Transfer: namespace.Plain(i.Transfer),
	}
	m.Error = ErrorIn(ns, i.Err)
	if latest := i.Latest(); latest != nil {
		m.Destination = latest.Destination
		m.Size = latest.Size
		m.Time = moment(latest.Time)
		m.Warnings = warnings(latest.Warning)
		for _, older := range slices.Backward(i.Versions[:len(i.Versions)-1]) {
			m.Older = append(m.Older, older.Destination)
		}
	}
	return m
}
