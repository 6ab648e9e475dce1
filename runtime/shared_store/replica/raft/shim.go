// This package puts etcd's Raft library behind the C interface of shim.h. The log stays with the host, and is read
// through callbacks. Any thread may call it, but only one at a time.
package main

/*
#include "shim.h"
*/
import "C"

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand"
	"runtime/cgo"
	"sync"
	"unsafe"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/raft/tracker"
)

const (
	electionTicks  = 10
	heartbeatTicks = 2
	changeHeadSize = 9
)

// The library seeds its election timeouts from the clock. A simulation only replays if they come from its own seed.
//
//go:linkname libraryRandom go.etcd.io/etcd/raft.globalRand
var libraryRandom unsafe.Pointer

type lockedRandom struct {
	mutex  sync.Mutex
	random *rand.Rand
}

var errRefused = errors.New("this input is not allowed")

type storage struct {
	host C.uintptr_t
	hard pb.HardState
}

func snapshotOf(applied *C.RaftApplied) pb.Snapshot {
	var conf pb.ConfState
	for i := 0; i < int(applied.count); i++ {
		if applied.votes[i] != 0 {
			conf.Voters = append(conf.Voters, uint64(applied.ids[i]))
		} else {
			conf.Learners = append(conf.Learners, uint64(applied.ids[i]))
		}
	}
	return pb.Snapshot{Metadata: pb.SnapshotMetadata{
		Index: uint64(applied.index), Term: uint64(applied.term), ConfState: conf}}
}

func changeOf(data []byte) pb.ConfChange {
	return pb.ConfChange{
		Type: pb.ConfChangeType(data[0]), NodeID: binary.LittleEndian.Uint64(data[1:]), Context: data[changeHeadSize:]}
}

func changeIn(entry pb.Entry) (change pb.ConfChange) {
	if err := change.Unmarshal(entry.Data); err != nil {
		panic(err)
	}
	return
}

func dataOf(change pb.ConfChange) []byte {
	return append(binary.LittleEndian.AppendUint64([]byte{byte(change.Type)}, change.NodeID), change.Context...)
}

func (s storage) Snapshot() (pb.Snapshot, error) {
	var applied C.RaftApplied
	C.m31_raft_applied(s.host, &applied)
	return snapshotOf(&applied), nil
}

func (s storage) InitialState() (pb.HardState, pb.ConfState, error) {
	snapshot, err := s.Snapshot()
	return s.hard, snapshot.Metadata.ConfState, err
}

func (s storage) FirstIndex() (uint64, error) {
	return uint64(C.m31_raft_bounds(s.host).base_index) + 1, nil
}

func (s storage) LastIndex() (uint64, error) {
	return uint64(C.m31_raft_bounds(s.host).last_index), nil
}

func (s storage) Term(index uint64) (uint64, error) {
	switch bounds := C.m31_raft_bounds(s.host); {
	case index < uint64(bounds.base_index):
		return 0, raft.ErrCompacted
	case index > uint64(bounds.last_index):
		return 0, raft.ErrUnavailable
	}
	term := uint64(C.m31_raft_term(s.host, C.uint64_t(index)))
	if term == 0 && index > 0 {
		panic(fmt.Sprintf("entry %d of the log cannot be read", index))
	}
	return term, nil
}

func (s storage) Entries(from, to, sizeMax uint64) (entries []pb.Entry, err error) {
	if from <= uint64(C.m31_raft_bounds(s.host).base_index) {
		return nil, raft.ErrCompacted
	}
	for size := uint64(0); from < to && size <= sizeMax; from++ {
		logged := C.m31_raft_entry(s.host, C.uint64_t(from))
		if logged.term == 0 {
			panic(fmt.Sprintf("entry %d of the log cannot be read", from))
		}
		if size += uint64(logged.size); size > sizeMax && len(entries) > 0 {
			break
		}
		entry := pb.Entry{Index: from, Term: uint64(logged.term), Data: C.GoBytes(logged.bytes, C.int(logged.size))}
		if logged.is_change != 0 {
			change := changeOf(entry.Data)
			entry.Type = pb.EntryConfChange
			entry.Data, err = change.Marshal()
		}
		entries = append(entries, entry)
	}
	return
}

type node struct {
	*raft.RawNode
	host  C.uintptr_t
	hard  pb.HardState
	ready raft.Ready
	// The log has lost entries up to this position, or may have. Both are 0 if it is whole.
	floorTerm, floorIndex uint64
}

func (n *node) mayCampaign() bool {
	return n.floorTerm == 0 && n.floorIndex == 0
}

// A node must not help to elect a leader that lacks what the node has acknowledged and then lost.
func (n *node) ignores(message pb.Message) bool {
	if message.Type == pb.MsgVote || message.Type == pb.MsgPreVote {
		return message.LogTerm < n.floorTerm || message.LogTerm == n.floorTerm && message.Index < n.floorIndex
	}
	return message.Type == pb.MsgTimeoutNow && !n.mayCampaign()
}

func number(flag bool) uint64 {
	if flag {
		return 1
	}
	return 0
}

func emit(host C.uintptr_t, event C.int, a, b, c uint64, bytes []byte) {
	var data unsafe.Pointer
	if len(bytes) > 0 {
		data = unsafe.Pointer(&bytes[0])
	}
	C.m31_raft_event(host, event, C.uint64_t(a), C.uint64_t(b), C.uint64_t(c), data, C.size_t(len(bytes)))
}

// The library panics where it finds its state inconsistent. The host then stops using this node.
func reportPanic(host C.uintptr_t) {
	if reason := recover(); reason != nil {
		emit(host, C.RAFT_PANIC, 0, 0, 0, []byte(fmt.Sprint(reason)))
	}
}

// An append without entries to a follower that has them all only carries the commit index, as the next heartbeat does.
func (n *node) isRedundant(message pb.Message) (redundant bool) {
	if message.Type == pb.MsgApp && len(message.Entries) == 0 {
		n.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
			redundant = redundant || id == message.To && progress.State == tracker.StateReplicate &&
				progress.Match >= message.Index
		})
	}
	return
}

func (n *node) reportMessages() {
	for _, message := range n.ready.Messages {
		if message.Type == pb.MsgSnap {
			emit(n.host, C.RAFT_SEND_SNAPSHOT, message.To, 0, 0, nil)
		} else if bytes, err := message.Marshal(); err == nil && !n.isRedundant(message) {
			emit(n.host, C.RAFT_SEND, message.To, number(message.Type == pb.MsgApp), 0, bytes)
		}
	}
}

func (n *node) reportReady() {
	if !n.HasReady() {
		return
	}
	n.ready = n.Ready()
	ready, before := &n.ready, n.hard
	if !raft.IsEmptySnap(ready.Snapshot) {
		emit(n.host, C.RAFT_INSTALL, 0, 0, 0, nil)
	}
	n.reportMessages()
	for _, entry := range ready.Entries {
		isChange, data := entry.Type == pb.EntryConfChange, entry.Data
		if isChange {
			data = dataOf(changeIn(entry))
		}
		emit(n.host, C.RAFT_APPEND, entry.Index, entry.Term, number(isChange), data)
	}
	if !raft.IsEmptyHardState(ready.HardState) {
		n.hard = ready.HardState
	}
	emit(n.host, C.RAFT_HARD_STATE, n.hard.Term, n.hard.Vote, n.hard.Commit, nil)
	for _, read := range ready.ReadStates {
		emit(n.host, C.RAFT_READABLE, read.Index, 0, 0, read.RequestCtx)
	}
	// The library's own MustSync is also true of a Ready without a hard state.
	mustSync := len(ready.Entries) > 0 || n.hard.Term != before.Term || n.hard.Vote != before.Vote
	committed, commitsChange := uint64(0), false
	for _, entry := range ready.CommittedEntries {
		committed = entry.Index
		commitsChange = commitsChange || entry.Type == pb.EntryConfChange
	}
	// That a change of the configuration is committed must be on the leader's disk before anybody hears of it. Otherwise a
	// restarted leader may need the vote of a replica that has a longer log, and knows that it may not lead any more.
	// Not all committed entries may be listed yet, and those that are not may have one.
	commitsChange = commitsChange || committed > 0 && committed < n.hard.Commit && n.hard.Commit != before.Commit
	// A sole voter commits an entry before it is on its disk, and must not tell a learner so until it is.
	sendsEarly := n.BasicStatus().RaftState == raft.StateLeader && n.hard.Term == before.Term && !commitsChange &&
		(len(ready.Entries) == 0 || n.hard.Commit < ready.Entries[0].Index)
	mustSync = mustSync || commitsChange
	emit(n.host, C.RAFT_PLAN, number(mustSync), number(sendsEarly), committed, nil)
}

func (n *node) advance() {
	for _, entry := range n.ready.CommittedEntries {
		if entry.Type == pb.EntryConfChange {
			change := changeIn(entry)
			n.ApplyConfChange(change)
			if status := n.BasicStatus(); status.RaftState == raft.StateLeader && change.NodeID == status.ID &&
				change.Type != pb.ConfChangeAddNode {
				emit(n.host, C.RAFT_UNSEATED, 0, 0, 0, nil)
			}
		}
	}
	n.Advance(n.ready)
	n.ready = raft.Ready{}
}

// Proposals and reads are never forwarded, and snapshots travel beside the log.
func (n *node) step(bytes []byte) error {
	var message pb.Message
	if err := message.Unmarshal(bytes); err != nil {
		return err
	}
	for i, entry := range message.Entries {
		var change pb.ConfChange
		isKnown := entry.Type == pb.EntryNormal || entry.Type == pb.EntryConfChange && change.Unmarshal(entry.Data) == nil
		if !isKnown || entry.Term == 0 || entry.Index != message.Index+uint64(i)+1 {
			return errRefused
		}
	}
	if n.ignores(message) {
		return nil
	}
	switch message.Type {
	case pb.MsgApp, pb.MsgAppResp, pb.MsgHeartbeat, pb.MsgHeartbeatResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote,
		pb.MsgPreVoteResp, pb.MsgTimeoutNow:
		if err := n.Step(message); err != raft.ErrStepPeerNotFound {
			return err
		}
		return nil
	}
	return errRefused
}

func (n *node) take(input C.int, a, b uint64, data unsafe.Pointer, size C.int) error {
	switch input {
	case C.RAFT_TICK:
		if n.mayCampaign() {
			n.Tick()
		} else {
			n.TickQuiesced() // The lease of a silent leader still has to run out.
		}
	case C.RAFT_FLOOR:
		n.floorTerm, n.floorIndex = a, b
	case C.RAFT_STEP:
		return n.step(C.GoBytes(data, size))
	case C.RAFT_PROPOSE:
		return n.Propose(C.GoBytes(data, size))
	case C.RAFT_CHANGE:
		return n.ProposeConfChange(changeOf(C.GoBytes(data, size)))
	case C.RAFT_READ:
		n.ReadIndex(C.GoBytes(data, size))
	case C.RAFT_TRANSFER:
		n.TransferLeader(a)
	case C.RAFT_CAMPAIGN:
		if n.mayCampaign() {
			return n.Campaign()
		}
	case C.RAFT_UNREACHABLE:
		n.ReportUnreachable(a)
	case C.RAFT_SNAPSHOT_CAME:
		return n.Step(pb.Message{Type: pb.MsgSnap, From: a, Term: b, Snapshot: snapshotOf((*C.RaftApplied)(data))})
	case C.RAFT_SNAPSHOT_SENT:
		status := raft.SnapshotFailure
		if b != 0 {
			status = raft.SnapshotFinish
		}
		n.ReportSnapshot(a, status)
	case C.RAFT_READY:
		n.reportReady()
	case C.RAFT_ADVANCE:
		n.advance()
	case C.RAFT_PROGRESS:
		n.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
			emit(n.host, C.RAFT_FOLLOWER, id, progress.Match, number(progress.State == tracker.StateReplicate), nil)
		})
	}
	return nil
}

//export m31_raft_open
func m31_raft_open(host C.uintptr_t, id, seed, term, vote, commit C.uint64_t) C.uintptr_t {
	defer reportPanic(host)
	(*lockedRandom)(libraryRandom).random = rand.New(rand.NewSource(int64(seed)))
	stored := storage{host, pb.HardState{Term: uint64(term), Vote: uint64(vote), Commit: uint64(commit)}}
	snapshot, _ := stored.Snapshot()
	raw, err := raft.NewRawNode(&raft.Config{
		ID: uint64(id), ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks, Storage: stored,
		Applied: snapshot.Metadata.Index, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 32,
		CheckQuorum: true, PreVote: true, DisableProposalForwarding: true,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	if err != nil {
		panic(err)
	}
	return C.uintptr_t(cgo.NewHandle(&node{RawNode: raw, host: host, hard: stored.hard}))
}

//export m31_raft_input
func m31_raft_input(handle C.uintptr_t, input C.int, a, b C.uint64_t, data unsafe.Pointer, size C.size_t) C.int {
	n := cgo.Handle(handle).Value().(*node)
	defer reportPanic(n.host)
	before := n.BasicStatus()
	err := n.take(input, uint64(a), uint64(b), data, C.int(size))
	if now := n.BasicStatus(); now.Lead != before.Lead || now.Term != before.Term {
		emit(n.host, C.RAFT_LEADER, now.Lead, now.Term, 0, nil)
	}
	return C.int(number(err == nil)*C.RAFT_TAKEN | number(n.HasReady())*C.RAFT_HAS_READY)
}

//export m31_raft_close
func m31_raft_close(handle C.uintptr_t) {
	cgo.Handle(handle).Delete()
}

func main() {}
