package history

// MigrateFromPeer completes a record that a different node has sent. Version 0.10 writes records without the newest fields,
// drops those fields from the records that it forwards, and sends older records as it has found them. The record must not
// be stored yet.
func (r Record) MigrateFromPeer() { r.Migrate() }
