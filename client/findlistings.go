package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// Find calls visit for each page of matching listings. It stops at the filter's limit, if any. A
// page may be empty, because a node scans a bounded number of records per page. A listing that
// exists throughout the search is returned exactly once.
//
// next is the cursor after the last page that visit accepted, and can be used to resume even after
// an error. It is "" if there are no more listings.
func (c *Client) Find(ctx context.Context, filter *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error) (next string, err error) {
	request := proto.Clone(filter).(*apiv1.FindListingsRequest)
	for {
		page, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.FindListingsResponse, error) {
			return apiv1.NewRegistryClient(conn).FindListings(ctx, request)
		})
		if err == nil {
			// Older nodes ignore the filter by epoch (token key version), so apply it here too.
			if request.Epoch != 0 {
				page.Listings = slices.DeleteFunc(page.Listings, func(l *apiv1.Listing) bool { return l.Epoch != request.Epoch })
			}
			err = visit(page)
		}
		if err != nil {
			return request.After, explainFind(err)
		}
		request.After = page.Next
		if filter.Limit > 0 {
			request.Limit -= min(request.Limit, uint32(len(page.Listings)))
		}
		if page.Next == "" || filter.Limit > 0 && request.Limit == 0 {
			return page.Next, nil
		}
	}
}

// explainFind rewords the error from an older node that cannot filter listings. Filtering on the
// client is not an option, since there may be millions of listings.
func explainFind(err error) error {
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.Status.Code() == codes.Unimplemented {
		return problem.Errorf("endpoint: the node at %s runs an older release and cannot filter listings; %s", callErr.Address, updateOrAskAnother)
	}
	return err
}

// IsInvalidRequest reports whether the node rejected the request as invalid, so that retrying is pointless.
func (e *CallError) IsInvalidRequest() bool { return e.Status.Code() == codes.InvalidArgument }

// IsNotFound reports whether the node does not have the requested record.
func (e *CallError) IsNotFound() bool { return e.Status.Code() == codes.NotFound }

// ParseLocalTime parses a time such as "2026-01-31 12:00" into Unix milliseconds. A bare date means
// the start of that day in local time. zone, the time zone's name, is set only for a bare date.
func ParseLocalTime(text string) (millis int64, zone string, err error) {
	span, err := parseSpan(text, time.Local)
	if span.day {
		zone = zoneName(time.UnixMilli(span.first))
	}
	return span.first, zone, err
}
