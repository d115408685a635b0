// Package figures sums an institution's payments by day, and builds monthly reports from the daily
// sums.
//
// A report starts with a breakdown by rail (the clearing network) and channel (app, QR code and so
// on), followed by foreign wallets. Further tables are by institution, payment scenario and
// country.
//
// The package counts payments, not risk checks. The two numbers differ, because a payment may be
// checked twice or not at all.
//
// A closed [Day] is published as a salted hash of its totals. That format is frozen, and chapter_test.go has
// its test vectors.
//
// The peak day has the most payments in all currencies, but its amount includes only yuan. Currencies are never
// converted.
package figures
