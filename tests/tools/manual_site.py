#!/usr/bin/env python3
"""Builds the manual's web site and tests it. A small manual with mistakes shows that the checks can fail."""
import json
import re
import shutil
import subprocess
import tempfile
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

from support.checks import ROOT, check, expect, expect_text, run_checks

# Each of these pages must be among the first five results.
SEARCHES = {
    'session timeout': ['source/protocol/connections/index.html', 'reference/configuration.html'],
    'fsync': ['source/protocol/store/index.html'],
    'twins': ['byzantine/faults.html'],
    '--no-strict': ['understand/verdicts.html'],
    'terrarium.maxNodes': ['reference/configuration.html'],
    '分布式锁': ['tour/lock.html'],
}
INDEX = '# Index\n\n## Section\n\n| Page |\n|---|\n| [The page](page.md) |\n'


class Page(HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.anchors, self.addresses = set(), set()
        self.feed(path.read_text())

    def handle_starttag(self, tag, attributes):
        for name, value in attributes:
            if name == 'id':
                self.anchors.add(value)
            elif name in ('href', 'xlink:href', 'src', 'srcset', 'data', 'poster', 'action'):
                self.addresses.add((tag, value))


def problems(site):
    """Checks the result independently of the build, and so includes the theme and the pictures."""
    pages = {path: Page(path) for path in site.rglob('*') if path.suffix in ('.html', '.svg')}
    for path, page in pages.items():
        for tag, written in page.addresses:
            address = urlsplit(written)
            if address.netloc and tag != 'a':
                yield f'{path.name} loads {written}'
            elif not address.netloc and not address.scheme:
                target = (path.parent / unquote(address.path)).resolve() if address.path else path
                anchor = unquote(address.fragment)
                if not target.is_file() or (anchor and anchor not in pages[target].anchors):
                    yield f'{path.name} has a broken link to {written}'
    for path in *site.glob('*.css'), *site.glob('*.js'):
        if re.search(r'''https?:|["'(`]//''', path.read_text()):
            yield f'{path.name} names a host'


def build(root, site):
    return subprocess.run([f'{root}/tools/docs', site], capture_output=True, text=True)


def build_small(work, page):
    root = Path(tempfile.mkdtemp(dir=work))
    shutil.copytree(f'{ROOT}/packaging/site', root / 'packaging/site')
    for name in 'tools', 'docs':
        (root / name).mkdir()
    shutil.copy(f'{ROOT}/tools/docs', root / 'tools')
    (root / 'code.h').write_text('#include <stdio.h>\n')
    (root / 'README.md').write_text('# Project\n')
    (root / 'docs/README.md').write_text(INDEX)
    (root / 'docs' / 'page.md').write_text('# Page\n\n' + page)
    return build(root, root / 'site'), root / 'site'


def search(site, query):
    script = (site / 'search/sections.js').read_text() + (site / 'ranking.js').read_text()
    script += f'for (const [best] of search(SECTIONS, {json.dumps(query)})) console.log(best.location.split("#")[0]);'
    return subprocess.check_output(['node'], input=script, text=True).split()


def real_manual(work):
    site = work / 'site'
    done = build(ROOT, site)
    check(done.returncode == 0, done.stderr)
    expect('problems', list(problems(site)), [])
    pages = [path for path in site.rglob('*.html') if not path.is_relative_to(site / 'source')]
    expect('pages outside the navigation', [path.name for path in pages if 'aria-current' not in path.read_text()],
           ['search.html'])
    for query, wanted in SEARCHES.items():
        found = search(site, query)[:5]
        check(set(wanted) <= set(found), f'the search for {query} finds {found} instead of {wanted}')
    for query in ' ', '[no (such* \\word':
        expect(f'the results for "{query}"', search(site, query), [])


def broken_links(work):
    for targets in ['gone.md', '../gone.c', 'gone.svg'], ['#gone', 'README.md#gone', '../README.md#gone']:
        done, _ = build_small(work, ' '.join(f'[link]({target})' for target in targets))
        expect('the exit code', done.returncode, 1)
        expect('the reported links', re.findall(r'page.md: broken link to (\S+):', done.stderr), sorted(targets))


def other_hosts(work):
    _, site = build_small(work, '![](https://example.invalid/a.png) [allowed](https://example.invalid/)')
    (site / 'style.css').write_text('@import url(//example.invalid/font.css);')
    expect('problems', list(problems(site)),
           ['page.html loads https://example.invalid/a.png', 'style.css names a host'])


def rendering(work):
    done, site = build_small(work, '| `a\\|b` |\n|---|\n\n`c\\|d` [code](../code.h) [scripts](../tools)\n\n'
                                   '- outer\n  - inner\n\n## The `--keep` folder\n\n## Page\n')
    check(done.returncode == 0, done.stderr)
    page = (site / 'page.html').read_text()
    for part in ('<code>a|b</code>', '<code>c\\|d</code>', '<a href="source/code.h.html">', 'outer\n<ul>',
                 'scripts (tools/ in the source tree)', 'id="the---keep-folder"', 'id="page-1"', '<summary>Section'):
        expect_text('the page', page, re.escape(part))
    expect_text('the listing', (site / 'source/code.h.html').read_text(), '#include &lt;stdio.h&gt;')


def foreign_directory(work):
    (work / 'precious').touch()
    expect('the exit code, and the file', (build(ROOT, work).returncode, (work / 'precious').exists()), (2, True))


with tempfile.TemporaryDirectory() as folder:
    run_checks([real_manual, broken_links, other_hosts, rendering, foreign_directory], Path(folder).resolve())
