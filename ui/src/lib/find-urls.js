// Finds the web addresses in plain text, such as the description of a job.

// Control and formatting characters end a URL, because they could disguise where it leads.
const candidates = /\b(https?:\/\/[^\s\p{C}<>"`]+)/iu;

/**
 * Splits a text into http or https URLs and the plain text around them.
 * @param {string} text
 * @returns {{text: string, isURL: boolean}[]}
 */
export function splitURLs(text) {
  return text.split(candidates).flatMap((piece, i) => {
    const url = i % 2 === 1 ? withoutPunctuation(piece) : '';
    if (!URL.canParse(url)) {
      return { text: piece, isURL: false };
    }
    return [
      { text: url, isURL: true },
      { text: piece.slice(url.length), isURL: false },
    ];
  });
}

/** Cuts off what belongs to the surrounding sentence: a bracket that the URL did not open, and final punctuation. @param {string} url */
function withoutPunctuation(url) {
  let [end, depth] = [0, 0];
  for (let i = 0; i < url.length && depth >= 0; i++) {
    depth += Number('(['.includes(url[i])) - Number(')]'.includes(url[i]));
    if (depth >= 0 && !".,:;!?'".includes(url[i])) {
      end = i + 1;
    }
  }
  return url.slice(0, end);
}
