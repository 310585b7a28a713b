// Keeps the direction marks in a user's text from reordering the text around it.

const overrides = /[\u202a-\u202e]/g;
const isolates = /[\u2066-\u2069]/g;
// All right-to-left letters and marks are in this range.
const mayBeRightToLeft = /[\u0590-\uffff]/;

/** Removes the characters that force a direction on the rest of a paragraph. @param {string} text */
export const withoutOverrides = (text) => text.replace(overrides, '');

/**
 * Prepares a note or a name for use inside a sentence, as <bdi> does for an element. Hebrew and Arabic keep their
 * direction. The text's own isolates are removed, because they could end the isolation early.
 * @param {string} text
 */
export function embedded(text) {
  const plain = withoutOverrides(text).replace(isolates, '');
  return mayBeRightToLeft.test(plain) ? `\u2068${plain}\u2069` : plain;
}
