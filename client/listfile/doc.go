// Package listfile reads blacklists and payments from files. It detects the encoding and layout of text files
// and spreadsheets, and returns their rows in a normalised form. It also interprets cells, such as
// placeholders and transaction types.
//
// # Rare inputs
//
//   - Totals, remarks, # comments and repeated headers are skipped.
//   - A merged cell's value applies to each of its rows, but a merged amount is rejected.
//   - Numbers are read as the sheet shows them, and formulas as their saved result.
//   - 01/02/2026 is read only if another date in the first 1,000 rows makes the day and month order clear.
//   - An import also joins an IP address with its end or netmask, if they form one prefix.
//   - check --file and replay read a placeholder in a payer's column as an empty cell, such as 未知, 102/null,
//     none@none.com or the hash of an empty value. replay also ignores a masked payer, except a card that shows
//     its first six and last four digits.
//   - If a file has two results for one merchant or payment, the result with the later date wins. Without
//     dates, conflicting results are both rejected, but dispute_won ends a first chargeback.
//   - A number without a country is listed under up to four likely countries.
//
// # Adding an import format
//
// Follow client/listfile/ofac.go, and register the format in client/listfile/rows.go and in the help text in
// cmd/risknet/internal/cli/table.go. Add test inputs to client/rows_test.go. No test fails if you forget them.
//
// # Adding a command that reads a table
//
//  1. List the table's fields, as inspectionColumns does in client/inspections.go. If the command shares the
//     table's contents with others, reject hidden rows in RowOptions.
//  2. Use cmd/risknet/internal/cli/table.go to add the common table flags and to open the file. The command
//     itself should not parse headers or cells.
//  3. Add a row to tableReaders, or to tableInputs for a console page. The tests that use these lists cover
//     every way in which a user can supply the table.
package listfile
