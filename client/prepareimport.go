package client

import (
	"context"
	"fmt"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// PrepareImport fills in the fields of im that depend on the network, such as the hashing keys and
// the protocol features. Set im.To first, or leave it nil for a dry run.
func (c *Client) PrepareImport(ctx context.Context, im *Importer, reporter risk.ID) error {
	// Past supplies the listings of earlier imports.
	im.Past, im.HubKeys, im.Reporter = c, c.Profile().HubKeys(), reporter
	if im.Own != nil { // the import also sets local overrides
		im.Own.To = c.PutOverrides
		if _, err := c.PutOverrides(ctx, nil); err != nil { // fail early, before anything is published
			return fmt.Errorf("here: %w", err) // "here" is the name of the --here flag
		}
	}
	keys, err := c.Keyring(ctx)
	if err != nil {
		return err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return err
	}
	im.Keys, im.Cases, im.codeTableChoice.protocol = keys, network.Protocol >= CasesProtocol, network.Protocol
	if err := validateCodeProtocol(im.Template.Item.Code, network.Protocol); err != nil {
		return err
	}
	if author, isAuthor := im.To.(*Author); isAuthor && author.draftWriter == nil && network.Protocol >= risk.KindExtend.Protocol() {
		im.Comparer, im.marksLedger = c, network.Protocol >= importMarksProtocol
	}
	if network.Protocol < SourcesProtocol {
		im.Source = ""
	}
	return nil
}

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

// OriginOf returns the default origin for a list format. The origin identifies who is responsible
// for the content.
func OriginOf(format Format) string {
	if format == FormatIPsum {
		return "copy:ipsum" // IPsum aggregates other people's lists
	}
	if source := format.Source(); source != "" {
		return "authority:" + source
	}
	return risk.OriginOwn.String()
}
