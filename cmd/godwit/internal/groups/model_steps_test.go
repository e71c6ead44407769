package groups_test

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

const (
	exitNotFound   = 4
	exitConflict   = 5
	exitSomeFailed = 7
)

// run executes steps, and checks the state after each. Steps that are joined by "&" run without a pause.
func (w *world) run(steps string) {
	for step := range strings.SplitSeq(steps, "; ") {
		w.logf("%s", step)
		for part := range strings.SplitSeq(step, " & ") {
			verb, arg, _ := strings.Cut(part, " ")
			w.do(verb, arg)
		}
		w.checkAfter(settleTime)
	}
}

func (w *world) do(verb, arg string) {
	switch verb {
	case "night":
		w.createAgain()
	case "add": // FILE ok|404|slow
		file, state, _ := strings.Cut(arg, " ")
		w.add(file, state)
	case "enable":
		w.enable()
	case "fix": // FILE
		w.setOrigin(w.fileName(arg), "ok")
	case "break": // FILE
		w.setOrigin(w.fileName(arg), "404")
	case "stall": // FILE, unless it has arrived and may be copied from the origin
		if name := w.fileName(arg); w.files()[name] == "" {
			w.setOrigin(name, "slow")
		}
	case "receiver": // HTTP status
		w.locked(func() { w.receiver, _ = strconv.Atoi(arg) })
	case "repair":
		w.do("receiver", "200")
		for name := range w.origin {
			w.setOrigin(name, "ok")
		}
	case "retry", "cancel", "rm": // FILE
		if t := w.transfers[w.lastID[arg]]; t != nil && !t.removed {
			w.changeTransfer(verb, t)
		}
	case "clean":
		w.clean()
	case "group-retry":
		w.retryGroup()
	case "group-cancel":
		w.cancelGroup(w.current.lastRetry())
	case "group-rm":
		w.removeGroup(w.current.lastRetry())
	case "redeliver":
		if g := w.lastGroup(func(g *group) bool { return g.task != "" }); g != nil {
			w.redeliver(g)
		}
	case "expire": // in two parts, so that no record can both end and expire between checks
		w.checkAfter(retention / 2)
		w.checkAfter(retention/2 + recoveryTime)
	case "restart":
		w.kill(nodetest.IP1)
		w.startNodes()
		time.Sleep(recoveryTime)
	case "takeover": // IP address
		w.kill(arg)
		w.checkAfter(recoveryTime)
		w.startNodes()
		w.lastCrash = time.Now()
	default:
		w.Fatalf("unknown step %q", verb)
	}
}

// finish repairs all faults and retries what failed. The script must then succeed in the next night, or in the one
// after that if it continues an abandoned group with failed members.
func (w *world) finish() {
	w.run("repair")
	if !w.has("abandon") && w.current.open() {
		w.run("enable")
	}
	for _, g := range w.groups {
		if !g.gone && g.task != "" && !g.done() {
			w.redeliver(g)
			w.checkAfter(settleTime)
		}
	}
	const script = "night; add a ok & add b ok; enable"
	abandoned := w.current.open()
	w.run("group-retry; " + script)
	if abandoned && w.godwit("completion", "wait", "g").exit != 0 {
		w.run(script)
	}
	w.wantExit(w.godwit("completion", "wait", "g"), 0)
}

func (w *world) wantExit(res result, codes ...int) {
	w.Helper()
	w.require(slices.Contains(codes, res.exit), "exit code %d, want one of %v", res.exit, codes)
}

func (w *world) fileName(file string) string {
	if w.has("same") || w.has("overwrite") {
		return file
	}
	return fmt.Sprint(file, w.night)
}

func (w *world) setOrigin(name, state string) {
	w.locked(func() { w.origin[name] = originFile{state, w.origin[name].content} })
}

func (w *world) kill(ip string) {
	w.Kills[ip]()
	w.running = slices.DeleteFunc(w.running, func(other string) bool { return other == ip })
	w.lastCrash = time.Now()
	for _, g := range w.groups {
		if g.enabled && (!g.done() || g.repeats > 0) {
			g.repeats++ // a delivery may be in progress
		}
	}
}

func (w *world) createAgain() {
	args := []string{"completion", "create", "g", "--again", "--policy", w.options[0]}
	quorum := 0
	if w.has("quorum") {
		quorum = 2
		args = append(args, "--quorum", "2")
	}
	var deadline time.Time
	for option, d := range map[string]time.Duration{"short": 5 * time.Second, "long": 24 * time.Hour} {
		if w.has(option) {
			deadline = time.Now().Add(d)
			args = append(args, "--deadline", d.String())
		}
	}
	if w.has("submit") {
		template := fmt.Sprintf("source: {url: '{destination}'}\ndestination: {url: 'file://%s/{task}/{id}'}", w.path("copies"))
		w.Check(os.WriteFile(w.path("task.yaml"), []byte(template), 0o600))
		args = append(args, "--submit", w.path("task.yaml"))
	} else {
		args = append(args, "--webhook", originURL+"hook", fmt.Sprint("--webhook-on-failure=", w.has("on-failure")))
	}
	var shown pb.CompletionGroup
	res := w.decode(&shown, args...)
	old := w.current
	blocks := old != nil && (old.busy() || old.undelivered())
	if blocks && shown.GetStatus() != pb.CompletionGroup_OPEN {
		w.wantExit(res, 0, exitConflict)
		w.require(!old.met || w.receiver != http.StatusOK, "an undelivered event blocks the next night, although the receiver is up")
		return
	}
	if blocks { // the command made an extra attempt
		w.checkEvents()
		w.require(old.accepted > 0, "%s was replaced before its event was delivered", old.id)
		old.shown.Status = pb.CompletionGroup_DONE
	}
	w.wantExit(res, 0)
	w.require(deadline.IsZero() || shown.GetDeadline().AsTime().Sub(deadline).Abs() < time.Millisecond, "the deadline was not renewed")
	w.night++
	if old == nil || !old.open() {
		w.current = w.newGroup(&shown, quorum)
	}
}

func (w *world) add(file, state string) {
	name := w.fileName(file)
	if state == "slow" && w.files()[name] != "" {
		state = "ok" // or else the command itself would wait, to compare the file
	}
	if was := w.originFile(name).state; was == "slow" && state != was {
		w.setOrigin(name, state)
		w.checkAfter(settleTime)
	}
	content := name
	if w.has("overwrite") {
		content += strings.Repeat("+", w.night)
	}
	if content != w.originFile(name).content {
		w.Check(os.WriteFile(w.path(name), []byte(content), 0o600))
	}
	w.locked(func() { w.origin[name] = originFile{state, content} })
	args := []string{"get", originURL + name, w.path("dest", name)}
	switch {
	case w.has("put"):
		args = []string{"put", w.path(name), originURL + name}
	case w.has("list"):
		w.Check(os.WriteFile(w.path("list"), []byte(originURL+name+"\n"), 0o600))
		args = []string{"get", "-i", w.path("list"), w.path("dest") + "/"}
	}
	if w.has("overwrite") && !w.has("put") {
		args = append(args, "--if-exists", "overwrite")
	}
	res := w.godwit(append(args, "--completion-group", "g", "--detach", "--first-byte-timeout", "1h")...)
	if res.exit != 0 {
		inRetry := w.lastGroup(func(g *group) bool { return g.busy() && g.members[w.lastID[file]] != nil }) != nil
		w.require(!w.current.open() || state != "ok" || inRetry, "the open group rejected %s", name)
		return
	}
	id := strings.TrimSpace(res.stdout)
	w.lastID[file] = id
	if t := w.transfers[id]; t == nil || t.removed {
		w.transfers[id] = &transfer{id: id, file: name, content: content}
	}
	if w.current.open() {
		w.current.join(w.transfers[id])
	}
}

func (w *world) enable() {
	res := w.godwit("completion", "enable", "g")
	if w.current.open() {
		w.wantExit(res, 0)
		w.current.enabled = true
		if w.has("short") {
			w.checkAfter(recoveryTime)
			w.require(w.current.decided(), "the group still waits after its deadline")
		}
	}
}

func (w *world) changeTransfer(verb string, t *transfer) {
	res := w.godwit("transfer", verb, t.id)
	switch {
	case verb != "rm", res.exit == exitNotFound: // the next check reports an early expiry
		return
	case w.needs(t):
		w.require(res.exit == exitConflict || t.group.mayExpire(), "exit code %d for a member that %s needs", res.exit, t.group.id)
	case t.ended():
		w.wantExit(res, 0)
	}
	t.removed = res.exit == 0
}

func (w *world) clean() {
	res := w.godwit("transfer", "rm", "--status", "completed,canceled")
	want := 0
	for _, t := range w.transfers {
		switch {
		case t.removed, t.status != completed && t.status != canceled:
		case w.needs(t):
			want = exitSomeFailed
		default:
			t.removed = true
		}
	}
	w.wantExit(res, want)
}

func (w *world) removeGroup(g *group) {
	if g.gone {
		return
	}
	switch res := w.godwit("completion", "rm", g.id); {
	case res.exit == exitNotFound && g.mayExpire():
	case g.busy(), g.undelivered():
		w.wantExit(res, exitConflict)
	default:
		w.wantExit(res, 0)
		g.gone = true
	}
}

func (w *world) cancelGroup(g *group) {
	if g.gone {
		return
	}
	switch res := w.godwit("completion", "cancel", g.id); {
	case res.exit == exitNotFound && g.mayExpire():
	case g.decided() && !g.canceled:
		w.wantExit(res, exitConflict)
	default:
		w.wantExit(res, 0)
		g.canceled = true
		g.enabled = true
		g.outcome = map[string]pb.Transfer_Status{}
		w.wantExit(w.godwit("completion", "wait", g.id), exitSomeFailed)
	}
}

func (w *world) redeliver(g *group) {
	switch res := w.godwit("task", "redeliver", g.task); {
	case res.exit != 0 && g.mayExpire():
		w.wantExit(res, exitNotFound, exitConflict)
	case g.gone:
		w.wantExit(res, exitConflict)
	default:
		w.wantExit(res, 0)
		g.repeats++
		before := g.accepted
		w.checkAfter(settleTime)
		w.require(g.accepted > before || w.receiver != http.StatusOK || w.has("submit") || g.gone, "the task was not redelivered")
	}
}

// retryGroup retries the current group, or its last retry.
func (w *world) retryGroup() {
	g := w.current.lastRetry()
	if g.gone {
		return
	}
	name := g.id
	if g.depth == 1 && g.decided() && !g.met && !w.current.mayExpire() {
		name = "g" // the command finds the failed retry
	}
	var shown pb.CompletionGroup
	if res := w.decode(&shown, "completion", "retry", name); res.exit != 0 {
		w.checkRejectedRetry(g, res)
		return
	}
	w.require(g.decided() && !g.canceled, "%s was retried before it ended, or after it was canceled", g.id)
	w.require(shown.GetId() == fmt.Sprint("g-r", g.depth+1), "the retry has the ID %s", shown.GetId())
	members := maps.Clone(g.members)
	quorum := g.quorum
	if g.met { // the task ran, so only failed members move, including those that the user retried
		listed := w.listTransfers()
		maps.DeleteFunc(members, func(id string, t *transfer) bool {
			outcome, known := g.outcome[id]
			moves := t.status == failed || outcome == failed || (!known && listed[id].GetCompletionGroup() == shown.GetId())
			return listed[id] == nil || t.status == canceled || !moves
		})
		quorum = min(quorum, 1)
	} else {
		lost := g.lostMembers()
		w.require(len(members)-len(lost) >= w.required(g), "the retry of %s cannot meet its policy; lost members: %v", g.id, lost)
	}
	g.retry = w.newGroup(&shown, quorum)
	g.retry.enabled = true
	g.retry.depth = g.depth + 1
	for id, t := range members {
		if t.removed && g.outcome[id] != completed {
			t.status = canceled
		}
		g.retry.join(t)
	}
}
