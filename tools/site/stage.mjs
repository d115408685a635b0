// Copies the manual into .pages, in the layout that VitePress needs: English at the top and Chinese
// below zh/. It follows the links from README.md, so the site has every page and file that a reader
// can reach. A link to a file that does not exist ends the build.
import fs from 'node:fs'
import path from 'node:path'
import { chinese, english, englishName, read, repository, sidebar, sourceOf, stagedName } from './manual.mjs'

const stage = path.join(import.meta.dirname, '.pages')
const codeOrLink = /^```[^]*?^```$|`[^`\n]+`|(!?)\[((?:[^\][]|\[[^\]]*\])*)\]\(([^)\s]+)\)/gm

// pages grows while the pages in it are staged.
const pages = new Set(['README.md'])

function write(name, content) {
  const file = path.join(stage, name)
  fs.mkdirSync(path.dirname(file), { recursive: true })
  fs.writeFileSync(file, content)
}

// stagedTarget stages the target of a link if it is no page, and returns its name on the site. It
// returns '' for a folder of source code, which the site does not have.
function stagedTarget(target, source, locale, isImage) {
  const file = path.join(repository, target)
  if (!fs.existsSync(file)) {
    throw new Error(`${source} links to ${target}, which does not exist`)
  }
  if (fs.statSync(file).isDirectory()) {
    return ''
  }
  if (isImage) {
    write(target, fs.readFileSync(file))
    return target
  }
  if (!target.endsWith('.md')) {
    // A browser shows a .txt file, and the byte order mark tells it the encoding.
    write(`public/files/${target}.txt`, '\ufeff' + read(target))
    return `files/${target}.txt`
  }
  pages.add(englishName(target))
  return stagedName(target, localeOfLink(target, source, locale))
}

// localeOfLink keeps the reader in one language, except for a link to a page's own translation.
function localeOfLink(target, source, locale) {
  if (target === source || englishName(target) !== englishName(source)) {
    return locale
  }
  return target.endsWith(chinese.suffix) ? chinese : english
}

// namesInMenus returns a page's names in both languages. The search finds the page by them, even if
// it has no translation.
function namesInMenus(page) {
  const names = [english, chinese].map((locale) => {
    const items = sidebar(locale).flatMap((section) => section.items)
    return items.find((item) => item.link === '/' + stagedName(page, locale))?.text ?? ''
  })
  return names.join(' ')
}

function stagePage(page, locale) {
  const source = sourceOf(page, locale)
  const name = stagedName(page, locale)
  const text = read(source).replace(/ ?<!--[^]*?-->/g, '')
  const relinked = text.replace(codeOrLink, (whole, bang, label, link) => {
    if (!link || link.startsWith('#') || /^\w+:/.test(link)) {
      return whole
    }
    const [file, anchor] = link.split('#')
    const target = path.posix.join(path.posix.dirname(source), file)
    // An anchor belongs to the headings of one language.
    const isOtherText = anchor && target.endsWith('.md') && sourceOf(target, locale) !== target
    const otherLocale = locale === english ? chinese : english
    const staged = stagedTarget(target, source, isOtherText ? otherLocale : locale, bang === '!')
    if (!staged) {
      return label
    }
    const relative = path.posix.relative(path.posix.dirname(name), staged)
    return `${bang}[${label}](./${relative}${anchor ? '#' + anchor : ''})`
  })
  write(name, `---\nnames: ${JSON.stringify(namesInMenus(page))}\n---\n${relinked}`)
}

fs.rmSync(stage, { recursive: true, force: true })
for (const page of pages) {
  stagePage(page, english)
  stagePage(page, chinese)
}
