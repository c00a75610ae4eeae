package motet

import (
	"runtime"
	"strconv"
	"time"

	"motet.dev/motet/internal/raw"
)

// QuorumLease is the right of a node to act. It ends before another node can take over the work of this one. Check it
// before each act that two nodes must never do at the same time, such as a write to shared storage.
//
// It can be used from any goroutine. It stays valid after the system has closed; the node may not act then.
// motet/quorum_lease.h describes the guarantees.
type QuorumLease struct{ handle uintptr }

// QuorumLease returns the quorum lease of this node.
func (c Cluster) QuorumLease() (*QuorumLease, error) {
	l := &QuorumLease{}
	if err := takeError(raw.Quorum_lease_open(c.system.handle, &l.handle)); err != nil {
		return nil, err
	}
	runtime.AddCleanup(l, raw.Quorum_lease_free, l.handle)
	return l, nil
}

// Epoch returns 0 if this node may not act now. Otherwise it returns a fencing token: let the storage reject lower
// ones than it has seen.
func (l *QuorumLease) Epoch() int64 {
	defer runtime.KeepAlive(l)
	return raw.Quorum_lease_epoch(l.handle)
}

// Held returns whether this node may act now.
func (l *QuorumLease) Held() bool { return l.Epoch() != 0 }

// TakeoverWait returns how long to wait before this node may take over the work of a removed member; 0: it may do
// so now. After the wait, call it again.
func (l *QuorumLease) TakeoverWait(uid uint64) (time.Duration, error) {
	defer runtime.KeepAlive(l)
	wait := raw.Quorum_lease_takeover_wait(l.handle, uid)
	if err := codeError(int(wait), func() string { return "takeover of " + strconv.FormatUint(uid, 10) }); err != nil {
		return 0, err
	}
	return time.Duration(wait), nil
}
