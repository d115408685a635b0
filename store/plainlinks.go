package store

import (
	"fmt"

	"github.com/risknet/risknet/risk"
)

// A linked listing whose body has a risk.ListingBody.PlainToken has a second link, its plain link. That
// link is among the links of the plain token, so a reader of one token's listings, and the filter, need
// not know the difference. A reader that visits every listing once must skip plain links.
//
// The value of the listing's first link ends with the plain token. So the plain link can be removed even
// if the body has been replaced or destroyed.

// plainLinkFlag is set in the list of a plain link's key.
const plainLinkFlag risk.List = 0x80

func isPlainLink(k risk.ListingKey) bool { return k.List&plainLinkFlag != 0 }

// plainLinkKey returns the key of the plain link of a listing whose first link has the key k. It ends with
// the listing's id, because a reporter can list several spellings.
func plainLinkKey(k risk.ListingKey, id risk.ListingID, plain risk.Token) risk.ListingKey {
	k.Token, k.List, k.Beside = plain, k.List|plainLinkFlag, id
	return k
}

// appendLinkValue appends the value of a link: the listing's id, and its plain token if it has one.
func appendLinkValue(dst []byte, id risk.ListingID, plain risk.Token) []byte {
	if dst = id.AppendTo(dst); plain != (risk.Token{}) {
		dst = append(dst, plain[:]...)
	}
	return dst
}

const maxLinkValueBytes = risk.ItemIDBytes + len(risk.Token{})

func parseLinkValue(raw []byte) (id risk.ListingID, plain risk.Token, err error) {
	if len(raw) == maxLinkValueBytes {
		plain = risk.Token(raw[risk.ItemIDBytes:])
	}
	if len(raw) != risk.ItemIDBytes && plain == (risk.Token{}) {
		return id, plain, fmt.Errorf("%w: a link has an invalid value of %d bytes", ErrDamaged, len(raw))
	}
	return risk.ReadItemID(raw), plain, nil
}

// plainTokenOf returns the plain token in the current body of a listing.
func (c *stateTxn) plainTokenOf(id risk.ListingID) (risk.Token, error) {
	if err := c.flushPendingListing(); err != nil {
		return risk.Token{}, err
	}
	raw := c.recent.raw
	if raw == nil || c.recent.id != id {
		var err error
		if raw, _, err = c.read(risk.ListingRecordKey(id)); err != nil || raw == nil {
			return risk.Token{}, err
		}
	}
	record, _, err := splitListing(raw)
	if err != nil {
		return risk.Token{}, err
	}
	body, err := c.body(risk.ReadRevision(record))
	return body.PlainToken(), err
}

// setLinks points the link l to a listing, and writes the plain link that goes with it.
func (c *stateTxn) setLinks(l *link, id risk.ListingID, plain risk.Token) error {
	if l.to != id || l.plain != plain {
		if err := c.deletePlainLink(l); err != nil {
			return err
		}
	}
	if err := c.setLink(l, id, plain); err != nil || plain == (risk.Token{}) {
		return err
	}
	plainLink, err := c.link(plainLinkKey(l.key, id, plain))
	if err != nil {
		return err
	}
	return c.setLink(plainLink, id, risk.Token{})
}

// deletePlainLink deletes the plain link that goes with l, if there is one.
func (c *stateTxn) deletePlainLink(l *link) error {
	if !l.exists || l.plain == (risk.Token{}) {
		return nil
	}
	plainLink, err := c.link(plainLinkKey(l.key, l.to, l.plain))
	if err != nil {
		return err
	}
	if !plainLink.exists {
		return damageErrorf("the plain link of listing %s is missing", l.to)
	}
	return c.deleteLink(plainLink)
}
