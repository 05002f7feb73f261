// The editor of the SQL page, and its history. Editor/codemirror.js explains where CodeMirror comes from.
import * as cm from './codemirror.min.js';

// A name that is one of these words needs quotes, so the list has all of DuckDB's reserved words.
const keywords = `all analyse analyze and anti any array as asc asof asymmetric at authorization between binary both by case cast check
    collate collation column columns concurrently constraint copy create cross cube default deferrable desc describe distinct do drop else
    end except exclude exists explain false fetch filter following for foreign freeze from full generated glob group having if ilike in
    initially inner insert intersect into is isnull join lambda lateral leading left like limit natural not notnull null nulls offset on
    only optimize or order outer over overlaps partition partitioned pivot pivot_longer pivot_wider placing positional preceding primary
    qualify recursive references replace returning right rollup rows select semi show similar some summarize symmetric table tables
    tablesample then to trailing true try_cast unbounded union unique unpack unpivot using vacuum values variadic verbose view when where
    window with`.split(/\s+/);
const types = `bigint blob boolean date decimal double float hugeint int integer interval json map smallint struct time timestamp
    timestamptz tinyint uuid varchar`.split(/\s+/);
const functions = `abs any_value arg_max arg_min avg coalesce concat count date_diff date_part date_trunc dense_rank lag lead length lower
    max median min nullif quantile_cont range rank read_csv read_json read_parquet read_text regexp_extract regexp_matches regexp_replace
    round row_number stddev strftime string_agg string_split strptime substring sum trim unnest upper`.split(/\s+/);
const dialect = cm.SQLDialect.define({ keywords: keywords.join(' '), types: types.join(' '), doubleDollarQuotedStrings: true });

const example = "SELECT city, count(*) AS sales\nFROM 'store://main/sales/*.csv'\nGROUP BY city ORDER BY sales DESC";

// Chat and email clients truncate longer URLs.
const maxUrlQueryLength = 1000;
const maxHistoryEntries = 50;
const maxHistoryQueryLength = 20000;

const quote = name => /^[a-z_]\w*$/i.test(name) && ![keywords, types].some(words => words.includes(name.toLowerCase()))
    ? name
    : `"${name.replaceAll('"', '""')}"`;
const option = (name, detail) => ({ label: name, apply: quote(name), detail, boost: 1 });

// The query follows the #, so browsers do not send it to the server.
function queryInUrl() {
    try {
        return decodeURIComponent(location.hash.slice(1));
    } catch {
        return '';
    }
}

// Storage can be full or turned off. Queries must still run.
function updateHistory(change) {
    try {
        const entries = change(JSON.parse(localStorage.getItem(clusterPage.sqlHistory) ?? '[]'));
        localStorage.setItem(clusterPage.sqlHistory, JSON.stringify(entries));
        return entries;
    } catch (error) {
        console.warn('The query history is not available.', error);
        return [];
    }
}

export function create(parent, historyList) {
    let sources = [];
    let completeTables = () => null;

    // CodeMirror completes columns only after a dot. This adds those of every table or file that the query mentions.
    function completeColumns(context) {
        const word = context.matchBefore(/\.?[\p{L}\d_]*/u);
        if (word.text.startsWith('.') || (!word.text && !context.explicit)) return null;
        const text = context.state.doc.toString().toLowerCase();
        const columns = sources.filter(source => text.includes(source.name.toLowerCase())).flatMap(source => source.columns);
        return { from: word.from, options: columns.map(column => option(column.name, column.type)) };
    }

    const inCode = source => cm.ifNotIn(['String', 'Number', 'QuotedIdentifier', 'LineComment', 'BlockComment'], source);
    const run = () => {
        parent.closest('form').requestSubmit();
        return true;
    };

    // A query from the URL is shown but not run, because the link may be malicious.
    const view = new cm.EditorView({
        parent,
        doc: queryInUrl(),
        extensions: [
            cm.keymap.of([
                { key: 'Ctrl-Enter', run }, { key: 'Mod-Enter', run }, { key: 'Tab', run: cm.acceptCompletion },
                ...cm.defaultKeymap, ...cm.historyKeymap,
            ]),
            cm.autocompletion({
                icons: false,
                override: [
                    context => completeTables(context),
                    inCode(completeColumns),
                    inCode(cm.completeFromList(functions.map(label => ({ label, detail: 'function' })))),
                    cm.keywordCompletionSource(dialect, true),
                ],
            }),
            dialect,
            cm.syntaxHighlighting(cm.classHighlighter),
            cm.bracketMatching(),
            cm.history(),
            cm.lineNumbers(),
            cm.placeholder(example),
            cm.EditorView.lineWrapping,
            cm.EditorView.contentAttributes.of({ 'aria-label': 'Query' }),
        ],
    });

    function edit(change) {
        view.dispatch(change, { scrollIntoView: true });
        view.focus();
    }

    const setText = text => edit({ changes: { from: 0, to: view.state.doc.length, insert: text } });
    const insert = text => edit(view.state.replaceSelection(text));
    const showHistory = change => historyList.replaceChildren(...updateHistory(change).map(text => {
        const item = document.createElement('li');
        item.append(Object.assign(document.createElement('button'), { textContent: text, title: text, onclick: () => setText(text) }));
        return item;
    }));
    showHistory(entries => entries);

    return {
        setText,
        insertName: name => insert(quote(name)),
        insertSource: (name, isTable) => insert(`${view.state.doc.length ? '' : 'FROM '}${isTable ? quote(name) : name}`),
        setSources: all => {
            sources = all;
            completeTables = cm.schemaCompletionSource({
                dialect,
                schema: Object.fromEntries(all.filter(source => source.isTable).map(table => [
                    table.name,
                    { self: option(table.name, 'table'), children: table.columns.map(column => option(column.name, column.type)) },
                ])),
            });
        },
        // Records the query, and returns it as a stream, because a message to the server holds only 32 kB. A stream cannot be empty.
        submit: () => {
            const text = view.state.doc.toString();
            const hash = text && text.length <= maxUrlQueryLength ? `#${encodeURIComponent(text.toWellFormed())}` : '';
            history.replaceState(history.state, '', location.pathname + location.search + hash);
            if (text.trim() && text.length <= maxHistoryQueryLength) {
                showHistory(entries => [text, ...entries.filter(entry => entry !== text)].slice(0, maxHistoryEntries));
            }

            return new TextEncoder().encode(text || ' ');
        },
        // Selects the word at a line and a column, both from 1. The text may have changed since it was run.
        goTo: (number, column) => {
            const line = view.state.doc.line(Math.min(number, view.state.doc.lines));
            const anchor = Math.min(line.from + column - 1, line.to);
            edit({ selection: { anchor, head: anchor + /^([\w$]+|.?)/.exec(view.state.sliceDoc(anchor, line.to))[0].length } });
        },
        clearHistory: () => showHistory(() => []),
        destroy: () => view.destroy(),
    };
}
