package client

import (
	"context"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// LifetimeError means that a listing would last longer than the network allows for its risk code.
type LifetimeError struct {
	Code uint16
	Days int // the maximum lifetime
}

func (e *LifetimeError) Error() string { return e.message().Error() }

func (e *LifetimeError) message() error {
	return problem.Errorf("expires: a listing with code %d can last at most %d days in this network; specify %dd or less", e.Code, e.Days, e.Days)
}

// Chinese returns the error in Chinese.
func (e *LifetimeError) Chinese() string { return problem.Chinese(e.message()) }

// FitLife enforces the network's maximum lifetime for the report's risk code. If the expiry is too
// late, FitLife moves it earlier. If isRequested is set, the user chose the expiry, so FitLife
// returns a [LifetimeError] instead.
func (c *Client) FitLife(ctx context.Context, r *Report, isRequested bool) error {
	lifetimes, _, err := c.Lives(ctx) // maximum lifetimes, by risk code
	if err != nil {
		return err
	}
	limits := risk.MaxLifetimes{Longest: lifetimes}
	now := wallclock.Now()
	maxLifetime := time.Duration(limits.Of(r.Item.Code)) * time.Millisecond
	switch {
	case r.Item.Expiry <= now.Add(maxLifetime).UnixMilli():
		return nil
	case isRequested:
		return &LifetimeError{r.Item.Code, int(maxLifetime / (24 * time.Hour))}
	}
	r.Item.Expiry = now.Add(maxLifetime - time.Minute).UnixMilli() // leave a minute for clock skew
	return nil
}
