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

// sidebar returns the headings of docs/README.md with the pages in their tables, so the site needs
// no list of its own.
export function sidebar(locale) {
  const sections = read(sourceOf('docs/README.md', locale)).split(/^## /m).slice(1)
  return sections.map((section) => ({
    text: section.split('\n')[0],
    collapsed: true,
    items: [...section.matchAll(/^\| \[(.+?)\]\((.+?)\)/gm)].map(([, text, target]) => ({
      text,
      link: '/' + stagedName(path.posix.join('docs', target), locale),
    })),
  }))
}
