# The manual as a web site. tools/docs builds it, and hooks.py takes the navigation from docs/README.md.
site_name: Terrarium
docs_dir: ../../docs
site_dir: ../../build/site
strict: true
use_directory_urls: false # so that the site also works without a web server
theme:
  name: null
  custom_dir: theme
  search_index_only: true
  include_search_page: true
plugins:
  - search
hooks:
  - hooks.py
