import { defineConfig } from 'vitepress'
import { chinese, english, sidebar } from '../manual.mjs'

// tokenize splits a text into the terms of the search. Chinese has no spaces, and a dictionary would
// cut terms of the trade such as 止付 apart, so each pair of neighbouring characters is a term.
// VitePress sends this function's source to the browser, so it must use nothing outside itself.
function tokenize(text) {
  const terms = []
  for (const run of text.match(/\p{Script=Han}+|(?:(?!\p{Script=Han})[\p{L}\p{N}_])+/gu) ?? []) {
    if (run.length < 3 || !/\p{Script=Han}/u.test(run)) {
      terms.push(run)
      continue
    }
    for (let i = 0; i + 2 <= run.length; i++) {
      terms.push(run.slice(i, i + 2))
    }
  }
  return terms
}

// slugify makes the same anchors as GitHub, for which the pages are written.
const slugify = (heading) => heading.toLowerCase().replace(/[^\p{L}\p{N}\s_-]/gu, '').replace(/ /g, '-')

// keepBraces stops Vue from reading {{ in a page as its own syntax.
function keepBraces(md) {
  for (const rule of ['text', 'code_inline']) {
    const render = md.renderer.rules[rule]
    md.renderer.rules[rule] = (...args) => {
      const html = render(...args)
      return html.includes('{{') ? `<span v-pre>${html}</span>` : html
    }
  }
}

const search = {
  provider: 'local',
  options: {
    detailedView: true,
    miniSearch: { options: { tokenize }, searchOptions: { fuzzy: false } },
    _render(source, env, md) {
      const html = md.render(source, env)
      const names = md.utils.escapeHtml(env.frontmatter.names)
      return html.replace('</h1>', () => `</h1><p>${names}</p>`)
    },
    locales: {
      zh: {
        translations: {
          button: { buttonText: '搜索', buttonAriaLabel: '搜索' },
          modal: {
            displayDetails: '显示摘要',
            resetButtonTitle: '清除',
            backButtonTitle: '返回',
            noResultsText: '没有找到',
            footer: { selectText: '打开', navigateText: '切换', closeText: '关闭' },
          },
        },
      },
    },
  },
}

export default defineConfig({
  title: 'risknet',
  description: 'Payment institutions share one blacklist and one set of rules',
  // SITE_BASE is the path below which the site is served, such as /risknet/.
  base: process.env.SITE_BASE ?? '/',
  head: [['link', { rel: 'icon', href: 'data:,' }]], // no request for an icon
  srcDir: '.pages',
  outDir: '../../dist/site',
  // The pages are plain Markdown: <NAME> and {…} in them are text.
  markdown: { html: false, linkify: false, attrs: { disable: true }, anchor: { slugify }, config: keepBraces },
  themeConfig: { search },
  locales: {
    root: {
      label: 'English',
      lang: 'en',
      themeConfig: { nav: [{ text: 'Manual', link: '/docs/' }], sidebar: sidebar(english) },
    },
    zh: {
      label: '中文',
      lang: 'zh-CN',
      themeConfig: {
        nav: [{ text: '手册目录', link: '/zh/docs/' }],
        sidebar: sidebar(chinese),
        outline: { label: '本页内容' },
        docFooter: { prev: '上一页', next: '下一页' },
        sidebarMenuLabel: '目录',
        returnToTopLabel: '回到顶部',
        darkModeSwitchLabel: '深色模式',
        langMenuLabel: '语言',
      },
    },
  },
})
