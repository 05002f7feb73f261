// The parts of CodeMirror that wwwroot/sql-editor.js uses. The bundle is committed, so building the dashboard needs no Node.
// To rebuild wwwroot/codemirror.min.js, run in this folder: npm ci && npm run build
export { acceptCompletion, autocompletion, completeFromList, ifNotIn } from '@codemirror/autocomplete';
export { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
export { keywordCompletionSource, schemaCompletionSource, SQLDialect } from '@codemirror/lang-sql';
export { bracketMatching, syntaxHighlighting } from '@codemirror/language';
export { EditorView, keymap, lineNumbers, placeholder } from '@codemirror/view';
export { classHighlighter } from '@lezer/highlight';
