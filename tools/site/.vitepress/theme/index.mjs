import theme from 'vitepress/theme'
import './style.css' // after the theme, which it overrides

export default theme
