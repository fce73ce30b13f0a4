/** Headless Chromium from the PATH for tests of the web UI, with the errors in its console. */
import assert from 'node:assert/strict';
import { type Browser, chromium, errors, type Page } from 'playwright-core';
import { findProgram } from '../../../scripts/lib/process.mjs';

const PROGRAM = findProgram(['chromium', 'chromium-browser', 'google-chrome']);
const IS_CI = (process.env['CI'] ?? '') !== '';

/** The reason to skip browser tests; false if a browser is available. In CI it is required. */
export const NO_BROWSER = PROGRAM === null && !IS_CI ? 'there is no chromium on the PATH' : false;

export interface Visitor {
  readonly page: Page;
  /** Errors and warnings in the console so far. */
  readonly complaints: string[];
}

/** Timeout for a page to show something; generous, since the machine may be busy. */
const TIMEOUT_MS = 30_000;

/** Chromium sometimes hangs at start on a busy machine, and never recovers: then it is started again. */
const LAUNCH_TIMEOUT_MS = 45_000;

/** `more`: further flags of Chromium. */
export async function openBrowser(...more: readonly string[]): Promise<Browser> {
  assert.ok(PROGRAM, 'no chromium on the PATH; apt-get install chromium');
  const args = ['--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage', ...more];
  // A sanitizer that is preloaded for the tests would keep Chromium from starting.
  const { LD_PRELOAD: _, ...env } = process.env as Record<string, string>;
  const launch = (): Promise<Browser> => {
    return chromium.launch({ executablePath: PROGRAM, args, env, timeout: LAUNCH_TIMEOUT_MS });
  };
  return launch().catch((error: unknown) => {
    if (error instanceof errors.TimeoutError) return launch();
    throw error;
  });
}

/** Opens a URL in a new window. */
export async function visit(browser: Browser, url: string): Promise<Visitor> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  page.setDefaultTimeout(TIMEOUT_MS);
  const complaints: string[] = [];
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('console', (message) => {
    if (['error', 'warning'].includes(message.type())) complaints.push(`${message.text()} ${message.location().url}`);
  });
  await page.goto(url);
  return { page, complaints };
}

/** Checks that neither the page nor its dialog is wider than a phone. */
export async function assertFitsPhone(page: Page): Promise<void> {
  const size = page.viewportSize()!;
  await page.setViewportSize({ width: 390, height: 844 });
  const tooWide = await page.evaluate(() => {
    const all = [document.documentElement, ...document.querySelectorAll('dialog, .scroll')];
    return all.filter((element) => element.scrollWidth > element.clientWidth + 1).map(({ tagName }) => tagName);
  });
  assert.deepEqual(tooWide, []);
  await page.setViewportSize(size);
}
