/** Hides passwords in URLs, such as `http://user:password@host/path`, in logs and errors. */

/** Replaces the password of a URL with `***`. */
export function hidePassword(url: string): string {
  return url.replace(/^([^/]*:\/\/[^/?#:@]*):[^/?#]*@/, '$1:***@');
}

/** A URI of a file without its password, and a `data:` URI without its content. */
export function displayUri(uri: string): string {
  return uri.startsWith('data:') ? 'data:,***' : hidePassword(uri);
}

/** Replaces the password of each URL in a text with `***`. */
export function hidePasswords(text: string): string {
  return text.includes('://') ? text.replace(/(:\/\/[^\s/?#:@]*):[^\s/?#]*@/g, '$1:***@') : text;
}
