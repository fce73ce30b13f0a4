/** Renders a plot with Preact. The picture stretches to the size that the style sheet gives it. */
import { type ComponentChild, h, type JSX } from 'preact';
import type { SvgElement } from '../../charts/markup.js';
import { type Plot, plot } from '../../charts/plot.js';

type SvgProps = Omit<JSX.IntrinsicElements['svg'], 'children'> & { readonly of: Plot };

function rendered(node: SvgElement | string): ComponentChild {
  return typeof node === 'string' ? node : h(node.tag, node.attributes, ...node.children.map(rendered));
}

export function Svg({ of, ...more }: SvgProps): JSX.Element {
  const { attributes, children } = plot(of);
  return (
    <svg {...attributes} preserveAspectRatio="none" {...more}>
      {children.map(rendered)}
    </svg>
  );
}
