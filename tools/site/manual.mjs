// Finds the pages of the manual, and gives each its address on the site.
import fs from 'node:fs'
import path from 'node:path'

export const repository = path.resolve(import.meta.dirname, '../..')

// A locale has the folder of its pages on the site, and the end of its file names.
export const english = { prefix: '', suffix: '.md' }
export const chinese = { prefix: 'zh/', suffix: '.zh-CN.md' }

export const read = (file) => fs.readFileSync(path.join(repository, file), 'utf8')

export const englishName = (page) => page.replace(chinese.suffix, english.suffix)

// sourceOf returns the file with a page's text. A page without a translation stays English.
export function sourceOf(page, locale) {
  const translated = englishName(page).replace(/\.md$/, locale.suffix)
  return fs.existsSync(path.join(repository, translated)) ? translated : englishName(page)
}

// stagedName returns the file of a page below the site's source folder.
export function stagedName(page, locale) {
  return locale.prefix + englishName(page).replace(/README\.md$/, 'index.md')
}

// linksIn returns the links in a part of a page, with targets relative to the repository.
function linksIn(part, page) {
  return [...part.matchAll(/\[([^\]]+)\]\(([^)#]+)/g)].map(([, text, target]) => ({
    text,
    target: path.posix.join(path.posix.dirname(page), target),
  }))
}

// sidebar returns the headings of docs/README.md with their pages, so the site needs no list of its
// own. A page appears only in the first section that has it.
export function sidebar(locale) {
  const listed = new Set()
  const sections = read(sourceOf('docs/README.md', locale)).split(/^## /m).slice(1)
  const menu = sections.map((section) => {
    const pages = linksIn(section, 'docs/README.md').filter(({ target }) => !listed.has(target))
    pages.forEach(({ target }) => listed.add(target))
    const items = pages.map(({ text, target }) => ({ text, link: '/' + stagedName(target, locale) }))
    return { text: section.split('\n')[0], collapsed: true, items }
  })
  return menu.filter(({ items }) => items.length > 0)
}
