package history

import (
	"context"

	"github.com/yacron2/yacron2/scheduler/slots"
)

// Sheets returns which slots of shared limits the other nodes hold.
func (m *Memory) Sheets() []slots.Sheet {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.sheets
}

// SetSheets replaces what Sheets returns. The caller must not change them afterwards.
func (m *Memory) SetSheets(sheets []slots.Sheet) error {
	return m.change(func() {
		m.sheets = sheets
		m.journal.shared("s", sheets)
	})
}

// SetSheets returns when the sheets are on disk.
func (f *File) SetSheets(sheets []slots.Sheet) error {
	if err := f.Memory.SetSheets(sheets); err != nil {
		return err
	}
	return f.Flush(context.Background())
}
