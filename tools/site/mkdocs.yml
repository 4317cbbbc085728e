# build.py adds the pages and the navigation.
site_name: DistKV
site_description: A key-value database that spans continents and speaks Redis.
use_directory_urls: false  # The pages then also open from the disk. Only the search needs a server.

theme:
  name: material
  custom_dir: theme
  font: false  # The theme would load its fonts from another host.
  favicon: assets/logo.svg
  logo: assets/logo.svg
  features: [navigation.tabs, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Light}
extra: {generator: false}
extra_css: [assets/site.css]
extra_javascript: [assets/diagrams.js]

plugins:
  - search:
      separator: '[\s\-,:;()/="]+'  # So that a word is also found in a path, a call or JSON.

markdown_extensions:
  - sane_lists
  - toc:
      permalink: true
      slugify: !!python/name:dialect.anchor
  - pymdownx.highlight
  - pymdownx.magiclink
  - pymdownx.tabbed: {alternate_style: true}
  - pymdownx.superfences:
      custom_fences:
        - {name: console, class: session, format: !!python/name:dialect.session ""}
        - {name: pycon, class: session, format: !!python/name:dialect.session ""}
        - {name: mermaid, class: diagram, format: !!python/name:dialect.diagram ""}
