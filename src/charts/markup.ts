/** HTML and SVG as text: escaping, attributes and elements. */

const MARKS: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' };

export function escaped(text: string): string {
  return text.replace(/[&<>"']/g, (mark) => MARKS[mark]!);
}

/** An attribute with a leading space; empty without a value. */
export function attribute(name: string, value: string | undefined): string {
  return value === undefined || value === '' ? '' : ` ${name}="${escaped(value)}"`;
}

/** An element of a picture. Reports write it as text; the web UI renders it with Preact. */
export interface SvgElement {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string | number | undefined>>;
  readonly children: readonly (SvgElement | string)[];
}

export function element(
  tag: string,
  attributes: SvgElement['attributes'],
  ...children: SvgElement['children']
): SvgElement {
  return { tag, attributes, children };
}

export function markupOf(node: SvgElement | string): string {
  if (typeof node === 'string') return escaped(node);

  const attributes = Object.entries(node.attributes).map(([name, value]) => attribute(name, value?.toString()));
  const start = `<${node.tag}${attributes.join('')}`;
  return node.children.length === 0 ? `${start}/>` : `${start}>${node.children.map(markupOf).join('')}</${node.tag}>`;
}
