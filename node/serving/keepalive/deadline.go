package keepalive

import (
	"context"
	"time"
)

// deadline is a connection's read or write deadline. Moving it updates a timer, so it is set 1% later than
// necessary, and serves the following requests too. A timeout is thus never shorter than the server's.
type deadline struct {
	at  time.Time
	set func(time.Time) error
}

// start makes the deadline pass once timeout has elapsed from now.
func (d *deadline) start(now time.Time, timeout time.Duration) {
	longest := timeout + timeout/100
	if left := d.at.Sub(now); left < timeout || left > longest {
		d.at = now.Add(longest)
		_ = d.set(d.at) // the next read or write reports a closed connection
	}
}

// sharedContext saves each request a timer, like deadline. The requests of a connection have the same parent.
type sharedContext struct {
	ctx    context.Context
	cancel context.CancelFunc
	at     time.Time
}

func (c *sharedContext) until(parent context.Context, at time.Time) context.Context {
	if !c.at.Equal(at) {
		c.end()
		c.at = at
		c.ctx, c.cancel = context.WithDeadline(parent, at)
	}
	return c.ctx
}

func (c *sharedContext) end() {
	if c.cancel != nil {
		c.cancel()
	}
}
