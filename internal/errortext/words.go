package errortext

import (
	"slices"
	"strings"
	"unicode"
)

// This file classifies the words of a message.

const (
	digits    = "0123456789"
	hexDigits = digits + "abcdefABCDEF"
	capitals  = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
)

// Lists of words, in lower case.
var (
	// codeLabels precede an exit code or a status code.
	codeLabels = strings.Fields(`code status statuscode exit exitcode exited returned returncode rc ret result signal
		error err errno errcode errorcode sqlstate http response`)
	// numberLabels precede a number that is not a code, although it may look like an HTTP status.
	numberLabels = strings.Fields(`pid process id uid gid job task run request line row block port offset size of after only`)
	units        = strings.Fields(`b k m g t kb mb gb tb kib mib gib tib byte bytes ns us µs ms s sec secs second seconds
		millisecond milliseconds min mins minute minutes h hour hours d day days week weeks am pm`)
	dateWords = strings.Fields(`mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday
		jan feb mar apr may jun jul aug sep oct nov dec january february march april june july august september october
		november december utc gmt bst cet cest eet eest est edt cst cdt mst mdt pst pdt ist jst`)
	temporaryDirectories = strings.Fields(`tmp temp shm`)
)

func isAmong(list []string, text string) bool { return slices.Contains(list, strings.ToLower(text)) }

func isUnit(text string) bool { return isAmong(units, text) }

func isDateWord(text string) bool { return isAmong(dateWords, text) }

// isCode reports whether a word is an exit code or a status code.
func (all words) isCode(i int) bool {
	before, w, after := all.at(i-1), all.at(i), all.at(i+1)
	if !strings.ContainsAny(w.text, digits) || all.isPartOfLongerNumber(i) || all.isQuantity(i) {
		return false
	}
	const longestCode = len("0x80070005")
	hasLabel := isAmong(codeLabels, before.text) && len(w.text) <= longestCode
	isAfterProgram := isNumber(w.text) && len(w.text) <= 3 && w.gap == ": ("                    // curl: (28)
	followsPrefix := consistsOf(before.text, capitals) && w.gap == "-"                          // ORA-01555
	beginsWithPrefix := consistsOf(withoutDigits(w.text), capitals) && !beginsWithDigit(w.text) // TS2304
	isVendorCode := (followsPrefix || beginsWithPrefix) && strings.HasPrefix(after.gap, ": ")
	return hasLabel || isAfterProgram || isVendorCode || all.isFailureStatus(i)
}

// isFailureStatus reports whether a word is a number that HTTP and SMTP use for failures, and is not labelled as
// something else.
func (all words) isFailureStatus(i int) bool {
	w := all[i]
	isInRange := isNumber(w.text) && len(w.text) == 3 && (w.text[0] == '4' || w.text[0] == '5')
	isPartOfName := i > 0 && slices.Contains([]string{"[", "-", "_", "/", ".", ":"}, w.gap) // cron[412] or main.go:412
	return isInRange && !isPartOfName && !isAmong(numberLabels, all.at(i-1).text)
}

// isPartOfLongerNumber reports whether a word is part of a date, a time, an address or a decimal number.
func (all words) isPartOfLongerNumber(i int) bool {
	continues := func(i int) bool {
		isJoined := slices.Contains([]string{"-", ":", ".", "/", ","}, all.at(i).gap)
		return isJoined && beginsWithDigit(all.at(i-1).text) && beginsWithDigit(all.at(i).text)
	}
	return continues(i) || continues(i+1)
}

// isQuantity reports whether a word has a unit, or is followed by a plural noun.
func (all words) isQuantity(i int) bool {
	next := all.at(i + 1)
	isLowerCase := next.text == strings.ToLower(next.text)
	endsLikePlural := strings.HasSuffix(next.text, "s") && !strings.HasSuffix(next.text, "ss") && len(next.text) > len("was")
	isPlural := isLowerCase && endsLikePlural && next.text != "https"
	hasAttachedUnit := beginsWithDigit(all.at(i).text) && isUnit(withoutDigits(all.at(i).text))
	precedesUnitOrPlural := next.gap == " " && (isUnit(next.text) || isPlural)
	return hasAttachedUnit || precedesUnitOrPlural
}

// isRandom reports whether a word looks like a generated ID.
func (w word) isRandom() bool {
	hasDigit := strings.ContainsAny(w.text, digits)
	isSuffix := w.gap == "." || w.gap == "-" || w.gap == "_"
	isHex := consistsOf(w.text, hexDigits)
	isHexNumber := isHex && hasDigit && len(w.text) >= 4
	isHash := isHex && len(w.text) >= 7
	isPartOfUUID := isHex && len(w.text) == 4 && w.gap == "-"
	if isHexNumber || isHash || isPartOfUUID {
		return true
	}
	if hasDigit {
		isLongSuffix := isSuffix && len(w.text) >= 5
		isLongWord := len(w.text) >= 12
		mixesLettersAndDigits := len(w.text) >= 7 && hasInnerDigit(w.text)
		return isLongSuffix || isLongWord || mixesLettersAndDigits
	}
	isMixedCaseSuffix := isSuffix && len(w.text) >= 6 && hasIrregularCase(w.text)
	hasNoVowel := consistsOf(w.text, "bcdfghjklmnpqrstvwxz")
	isPodSuffix := w.gap == "-" && len(w.text) == 5 && hasNoVowel // as Kubernetes generates it
	return isMixedCaseSuffix || isPodSuffix
}

func hasInnerDigit(text string) bool { return strings.ContainsAny(strings.Trim(text, digits), digits) }

// hasIrregularCase reports whether a word mixes upper and lower case in a way that names such as "NoSuchKey" and
// "IOException" do not.
func hasIrregularCase(text string) bool {
	lowerParts := strings.FieldsFunc(text, unicode.IsUpper)
	isMixed := len(lowerParts) > 0 && strings.ContainsAny(text[1:], capitals)
	isSyllable := func(part string) bool { return len(part) >= 3 && strings.ContainsAny(part, "aeiouy") }
	return isMixed && !slices.ContainsFunc(lowerParts, isSyllable)
}

// precedesTemporaryName reports whether the word after this word and a gap is part of a temporary name: that of an entry
// of a directory such as /tmp, or one that begins with "tmp.".
func (w word) precedesTemporaryName(gap string) bool {
	if w.temporary {
		return consistsOf(gap, "._-")
	}
	isDirectory := isAmong(temporaryDirectories, w.text) && strings.HasSuffix(w.gap, "/") && (gap == "/" || gap == "/.")
	isPrefix := w.text == "tmp" && (gap == "." || gap == "-" || gap == "_")
	return isDirectory || isPrefix
}
