//go:build (integration || race) && linux

package systemtest

import (
	"syscall"
	"time"

	"godwit/internal/webhook"
	pb "godwit/protos/godwit/v1"
)

// This file covers what format 11 added: feeds, and syncs that expect files. A killed service has them in the data
// folder "format11".

func (r *released) writeFormat11() {
	address, stop := r.startNode("--data-dir", "format11")
	defer stop(syscall.SIGKILL)
	r.writeFeed(address)
	r.writeSilentSync(address)
}

func (r *released) finishFormat11() {
	r.must("state", "fsck", "--data-dir", "format11")
	address, stop := r.startNode("--data-dir", "format11")
	defer stop(syscall.SIGTERM)
	r.finishFeed(address)
	r.finishSilentSync(address)
}

// writeFeed delivers a file, whose recipient then collects it.
func (r *released) writeFeed(server string) {
	r.writeFiles(partnerFolder+"/feed", "first")
	r.must("sync", "create", "feed", partnerURL("feed/"), here+"files/fed", "--outbox", "--server", server)
	r.must("sync", "watch", "feed", "--server", server)
	r.remove("files/fed/first")
}

// finishFeed checks that the feed remembers the collected file, and delivers only a new one.
func (r *released) finishFeed(server string) {
	r.writeFiles(partnerFolder+"/feed", "second")
	r.must("sync", "run", "feed", "--server", server)
	r.checkFolder(partnerFolder+"/feed", "first", "second")
	r.checkFolder("files/fed", "second")
}

// writeSilentSync returns when a sync that has never run has reported its silence.
func (r *released) writeSilentSync(server string) {
	r.writeFile("hook.secret", releasedSecret)
	r.must("sync", "create", "silent", partnerURL("feed/"), here+"files/silent", "--expect-every", "1s", "--cron", "0 0 29 2 *",
		"--webhook", "http://"+releasedAddr+"/events", "--webhook-secret-file", "hook.secret", "--server", server)
	r.checkEvent(webhook.EventSyncSilent)
	var tasks pb.ListTasksResponse
	for deadline := time.Now().Add(time.Minute); len(tasks.GetTasks()) == 0; {
		if time.Now().After(deadline) {
			r.Fatal("the task of the silence has not succeeded within a minute")
		}
		r.decode(&tasks, "task", "ls", "--status", "succeeded", "--server", server)
	}
}

// finishSilentSync checks that the sync is still silent, and that its event keeps its type when it is delivered again.
func (r *released) finishSilentSync(server string) {
	silent, err := r.client(server).Sync(r.Context(), "silent")
	if err != nil || !silent.GetSilent() || silent.GetExpectEvery().AsDuration() != time.Second {
		r.Errorf("the sync is %v, %v; want it to expect a file every second, and to be silent", silent, err)
	}
	var tasks pb.ListTasksResponse
	r.decode(&tasks, "task", "ls", "--server", server)
	if len(tasks.GetTasks()) != 1 {
		r.Fatalf("the tasks are %v, want only that of the silence", &tasks)
	}
	r.must("task", "redeliver", tasks.GetTasks()[0].GetId(), "--server", server)
	r.checkEvent(webhook.EventSyncSilent)
}
