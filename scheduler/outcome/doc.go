// Package outcome converts the outcomes of package core to the history records that users see. Its rules are
// pure functions.
//
// The node that runs a job records the result itself. The owner of the job's state writes all other records,
// in two stages:
//
//  1. When an outcome is stored, the owner calls [Publish]. That records misses, skips, abandoned retries and losses.
//  2. When records have had time to arrive, it calls [Complete]. If the record of a run is still absent,
//     Complete infers a record from the outcome. The record of the run's node replaces it later; see
//     history.Record.Replaces.
//
// Both are tables of rules, in rules_publish.go and rules_complete.go. Each rule has a transcript with its name in testdata.
// The caller collects the [Input], with the help of [LookUp], and adds the resulting [Record] to the history.
package outcome
