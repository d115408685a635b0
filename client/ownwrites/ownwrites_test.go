package ownwrites

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestOnlyACallThatChangesOwnDataIsAWrite(t *testing.T) {
	removal, err := (&apiv1.DraftsCall{Remove: "a"}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		method string
		req    any
		want   bool
	}{
		"closing an entry":   {apiv1.Inbox_HandleEntry_FullMethodName, &apiv1.HandleEntryRequest{}, true},
		"a dry run":          {apiv1.Inbox_HandleEntry_FullMethodName, &apiv1.HandleEntryRequest{DryRun: true}, false},
		"reading the inbox":  {apiv1.Inbox_ListInbox_FullMethodName, &apiv1.ListInboxRequest{}, false},
		"no exceptions":      {apiv1.Overrides_PutOverrides_FullMethodName, &apiv1.OverrideBatch{}, false},
		"removing a draft":   {apiv1.Drafts_KeepDrafts_FullMethodName, &apiv1.KeepDraftsRequest{Call: removal}, true},
		"listing the drafts": {apiv1.Drafts_KeepDrafts_FullMethodName, &apiv1.KeepDraftsRequest{}, false},
	} {
		if got := isWrite(c.method, c.req); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
