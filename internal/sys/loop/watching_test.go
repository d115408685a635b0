package loop

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// closedAfter returns a channel that is closed after d.
func closedAfter(d time.Duration) <-chan struct{} {
	c := make(chan struct{})
	time.AfterFunc(d, func() { close(c) })
	return c
}

// The data changes ten seconds after each look, and the context ends after 35.
func TestWatchLooksAfterEachChange(t *testing.T) {
	for name, c := range map[string]struct {
		lastLook, failingLook int
		closesAfter           time.Duration
		wantLooks             int
		wantTime              time.Duration
		wantErr               error
	}{
		"the first look is enough": {lastLook: 1, wantLooks: 1},
		"a later look is enough":   {lastLook: 3, wantLooks: 3, wantTime: 20 * time.Second},
		"a look fails":             {failingLook: 2, wantLooks: 2, wantTime: 10 * time.Second, wantErr: errBroken},
		"the context ends":         {wantLooks: 4, wantTime: 35 * time.Second, wantErr: context.DeadlineExceeded},
		"the node closes": {
			closesAfter: 15 * time.Second,
			wantLooks:   2, wantTime: 15 * time.Second, wantErr: ErrClosing,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 35*time.Second)
				defer cancel()
				var closing <-chan struct{}
				if c.closesAfter > 0 {
					closing = closedAfter(c.closesAfter)
				}
				start := time.Now()
				looks := 0
				err := Watch(ctx, closing, func() (<-chan struct{}, error) {
					looks++
					switch looks {
					case c.lastLook:
						return nil, nil
					case c.failingLook:
						return closedAfter(0), errBroken
					}
					return closedAfter(10 * time.Second), nil
				})
				if took := time.Since(start); looks != c.wantLooks || took != c.wantTime || !errors.Is(err, c.wantErr) {
					t.Errorf("got %d looks in %s and %v; want %d in %s and %v",
						looks, took, err, c.wantLooks, c.wantTime, c.wantErr)
				}
			})
		})
	}
}

// stream returns its messages, and then its error.
type stream struct {
	messages []int
	end      error
}

func (s *stream) Recv() (int, error) {
	if len(s.messages) == 0 {
		return 0, s.end
	}
	first := s.messages[0]
	s.messages = s.messages[1:]
	return first, nil
}

func TestReceiveTellsTheEndFromAnError(t *testing.T) {
	for name, c := range map[string]struct {
		end, visitErr error
		want          []int
		wantErr       error
	}{
		"the stream ends":          {end: io.EOF, want: []int{1, 2}},
		"the stream breaks":        {end: errBroken, want: []int{1, 2}, wantErr: errBroken},
		"visit fails":              {end: io.EOF, visitErr: errBroken, want: []int{1}, wantErr: errBroken},
		"visit meets a file's end": {end: io.EOF, visitErr: io.EOF, want: []int{1}, wantErr: io.EOF},
	} {
		t.Run(name, func(t *testing.T) {
			var got []int
			err := Receive(&stream{[]int{1, 2}, c.end}, func(message int) error {
				got = append(got, message)
				return c.visitErr
			})
			if !slices.Equal(got, c.want) || !errors.Is(err, c.wantErr) {
				t.Errorf("got %v and %v, want %v and %v", got, err, c.want, c.wantErr)
			}
		})
	}
}
