// The watch guarantees. Every revision changes a key, so a watch of all keys must get each revision
// once, whole and in order. This uses the gRPC stream, because etcd.Watcher reads ahead and so is never slow.

package main

import (
	"context"
	"log"
	"math/rand"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const firstChange = 2 // an empty store has revision 1

type watch struct {
	server      string
	start, next int64 // revisions
	created     bool
}

func (w *watch) violation(what string, revision int64) {
	log.Printf("violation: %s: got revision %d instead of %d, in a watch from %d at %s", what, revision, w.next, w.start, w.server)
}

func (w *watch) checkEvents(response *pb.WatchResponse) {
	for events := response.Events; len(events) > 0; {
		revision, changes := events[0].Kv.ModRevision, ""
		for ; len(events) > 0 && events[0].Kv.ModRevision == revision; events = events[1:] {
			changes += change(events[0].Kv.Key, events[0].Kv.Value)
		}
		switch {
		case revision < w.next && w.next == w.start:
			w.violation("a watch began too early", revision)
		case revision < w.next:
			w.violation("a watch went back", revision)
		case revision > w.next && w.next == w.start:
			w.violation("a watch began too late", revision)
		case revision > w.next:
			w.violation("a watch skipped events", revision)
		}
		if response.WatchId == 0 { // the other watches would repeat most lines
			log.Printf("revision=%d changes=%s watched at %s", revision, changes, w.server)
		}
		w.next = revision + 1
	}
}

// A progress notification promises that all events up to its revision have been delivered.
func (w *watch) checkProgress(revision int64) {
	if w.created && revision >= w.next {
		w.violation("a progress notification overtook events", revision)
	}
}

// startRevision chooses where a watch begins. A plain one resumes where the last one has ended.
func startRevision(resume int64) int64 {
	switch n := rand.Intn(3); {
	case n == 0 && uses["past-watch"]:
		return max(pastRevision(), firstChange)
	case n == 1 && uses["future-watch"]:
		return max(newest()+1+4*distance(), firstChange)
	}
	return resume
}

// openWatches returns the watches by their ids, which the server counts from 0.
func openWatches(stream pb.Watch_WatchClient, server string, resume int64) map[int64]*watch {
	watches, count := map[int64]*watch{}, int64(1)
	if uses["many-watches"] {
		count += distance() / 4
	}
	for id := range count {
		start := startRevision(resume)
		watches[id] = &watch{server: server, start: start, next: start}
		create := &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, StartRevision: start}
		// Recv reports a broken stream.
		_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	}
	return watches
}

func requestProgress(stream pb.Watch_WatchClient) {
	request := &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}
	for stream.Send(&pb.WatchRequest{RequestUnion: request}) == nil {
		time.Sleep(time.Duration(rand.Intn(1000)) * time.Millisecond)
	}
}

// follow uses one stream for a while, and returns the revision at which to resume.
func follow(client *etcd.Client, resume int64) int64 {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(1+distance())*250*time.Millisecond)
	defer cancel()
	stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(ctx, grpc.WaitForReady(true))
	if err != nil {
		return resume
	}
	watches := openWatches(stream, client.Endpoints()[0], resume)
	if uses["progress"] {
		go requestProgress(stream)
	}
	for len(watches) > 0 {
		if uses["slow-watch"] && rand.Intn(50) == 0 {
			time.Sleep(time.Duration(distance()) * 50 * time.Millisecond)
		}
		response, err := stream.Recv()
		if err != nil {
			break
		}
		switch w := watches[response.WatchId]; {
		case response.WatchId == etcd.InvalidWatchID: // it concerns the whole stream
			for _, w := range watches {
				w.checkProgress(response.Header.Revision)
			}
		case w == nil:
			log.Printf("violation: a watch got a response after its end, at %s", client.Endpoints()[0])
		case response.Canceled: // the history before CompactRevision is gone
			resume = max(resume, response.CompactRevision)
			delete(watches, response.WatchId)
		case response.Created:
			w.created = true
		default:
			w.checkEvents(response)
			resume = w.next
		}
	}
	return resume
}

func keepWatching(clients []*etcd.Client) {
	for resume := int64(firstChange); ; time.Sleep(10 * time.Millisecond) {
		resume = follow(clients[rand.Intn(len(clients))], resume)
	}
}
