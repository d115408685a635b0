package client_test

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/risk"
)

// fakeListings serves numbered listings. Every other page is empty.
type fakeListings struct {
	apiv1.UnimplementedRegistryServer
	listings, pageSize int
	limits             []uint32
}

func (p *fakeListings) FindListings(_ context.Context, in *apiv1.FindListingsRequest) (*apiv1.FindListingsResponse, error) {
	p.limits = append(p.limits, in.Limit)
	next, _ := strconv.Atoi(strings.TrimSuffix(in.After, "+"))
	out := &apiv1.FindListingsResponse{}
	if !strings.HasSuffix(in.After, "+") {
		out.Next = strconv.Itoa(next) + "+"
		return out, nil
	}
	for ; next < p.listings && len(out.Listings) < p.pageSize && (in.Limit == 0 || len(out.Listings) < int(in.Limit)); next++ {
		out.Listings = append(out.Listings, &apiv1.Listing{Id: strconv.Itoa(next)})
	}
	if next < p.listings {
		out.Next = strconv.Itoa(next)
	}
	return out, nil
}

func registryClient(t *testing.T, registry apiv1.RegistryServer) *client.Client {
	t.Helper()
	return newClient(t, func(server *grpc.Server) { apiv1.RegisterRegistryServer(server, registry) })
}

// newClient starts a gRPC server with the registered services and returns a client for it.
func newClient(t *testing.T, register func(*grpc.Server)) *client.Client {
	t.Helper()
	p := newPKI(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(&tls.Config{MinVersion: tls.VersionTLS13,
		Certificates: []tls.Certificate{p.server}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: p.pool})))
	register(server)
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	t.Cleanup(func() {
		server.Stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return dialNode(t, p, listener.Addr().String(), "")
}

func TestFindStopsAtLimitOrEnd(t *testing.T) {
	for _, c := range []struct {
		limit  uint32
		after  string
		found  int
		next   string
		limits []uint32
	}{
		{0, "", 10, "", []uint32{0, 0, 0, 0, 0, 0}},
		{6, "", 6, "6", []uint32{6, 6, 2, 2}},
		{4, "", 4, "4", []uint32{4, 4}},
		{10, "8", 2, "", []uint32{10, 10}},
	} {
		node := &fakeListings{listings: 10, pageSize: 4}
		filter, found := &apiv1.FindListingsRequest{Limit: c.limit, After: c.after}, 0
		next, err := registryClient(t, node).Find(t.Context(), filter, func(page *apiv1.FindListingsResponse) error {
			found += len(page.Listings)
			return nil
		})
		if err != nil || found != c.found || next != c.next || !slices.Equal(node.limits, c.limits) {
			t.Errorf("%+v: got %d listings, next %q, request limits %v (%v)", c, found, next, node.limits, err)
		}
		if filter.Limit != c.limit || filter.After != c.after {
			t.Errorf("the caller's filter was changed to %v", filter)
		}
	}
}

// After an error, the cursor points to the page that visit rejected.
func TestFindReturnsCursorAfterError(t *testing.T) {
	c, errDiskFull, received := registryClient(t, &fakeListings{listings: 10, pageSize: 4}), errors.New("disk full"), 0
	next, err := c.Find(t.Context(), &apiv1.FindListingsRequest{}, func(page *apiv1.FindListingsResponse) error {
		if received += len(page.Listings); received > 4 {
			return errDiskFull
		}
		return nil
	})
	if !errors.Is(err, errDiskFull) || next != "4+" {
		t.Errorf("got cursor %q (%v)", next, err)
	}
}

func TestFindReturnsCursorAfterCancel(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	next, err := registryClient(t, &fakeListings{listings: 10, pageSize: 4}).Find(ctx, &apiv1.FindListingsRequest{}, func(page *apiv1.FindListingsResponse) error {
		if len(page.Listings) > 0 {
			cancel()
		}
		return nil
	})
	if !errors.Is(err, context.Canceled) || next != "4" {
		t.Errorf("got cursor %q (%v)", next, err)
	}
}

// The ledger stores a commitment, which is a salted hash of an institution's name. An opening
// reveals that name and the salt.
func TestLoadOpenings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "openings.txt")
	if list, err := admin.LoadOpenings(path); len(list) != 0 || err != nil {
		t.Errorf("missing file: got %v, %v", list, err)
	}
	reporter, salt := risk.ID{1}, [16]byte{2}
	line := reporter.String() + " " + risk.ID(salt).String() + " Acme Pay\n"
	loadOpenings := func(text string) ([]client.NamedCommitmentOpening, error) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return admin.LoadOpenings(path)
	}
	list, err := loadOpenings("# kept by the hub\n\n" + line)
	if err != nil || len(list) != 1 || list[0].Name != "Acme Pay" {
		t.Fatalf("%v, %v", list, err)
	}
	commitment := risk.CommitInstitution(salt, reporter, "Acme Pay")
	otherCommitment := risk.CommitInstitution(salt, reporter, "Other Pay")
	if !list[0].Matches(&apiv1.Institution{Reporter: reporter.String(), Commitment: commitment[:]}) {
		t.Error("an opening does not match its own commitment")
	}
	if list[0].Matches(&apiv1.Institution{Reporter: reporter.String(), Commitment: otherCommitment[:]}) {
		t.Error("an opening matches the commitment to another name")
	}
	for _, invalidLine := range []string{"acme", reporter.String() + " 12 Acme", reporter.String() + " " + risk.ID(salt).String()} {
		if _, err := loadOpenings(line + invalidLine + "\n"); err == nil || !strings.Contains(err.Error(), "openings.txt:2: expected REPORTER SALT NAME") {
			t.Errorf("%q: got %v", invalidLine, err)
		}
	}
}
