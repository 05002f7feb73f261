using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>
/// A view stores its translation, which silos run, and its own statement as a comment. Once a table or file has other types, silos refuse
/// the translation, and that statement is translated again at each use.
/// </summary>
internal sealed partial class Translator
{
    private bool _isCreatingView;

    public bool IsCreatingView => _isCreatingView;

    /// <summary>Finds a view's own statement in the answer of SHOW CREATE VIEW. Returns null if it has none.</summary>
    public static string? OwnTextIn(string definition) => StoredView().Match(definition) is { Success: true } view
        ? CommentedLine().Replace(view.Groups[1].Value, "$1")
        : null;

    /// <summary>The values of parameters exist only in the translation.</summary>
    private string OwnText() => Types.Count > 0 ? "\n" : $"\n-- {LineEnd().Replace(statement.Text, "$0-- ")}\n";

    /// <summary>A new view must name the old one instead, so that it follows a later replacement.</summary>
    private Rows? OutdatedView(string name)
    {
        if (_isCreatingView || !views.TryGetValue(SqlText.Identifier(name), out var text))
            return null;

        var outer = _reader;
        try
        {
            _reader = new(text) { Position = 1 };
            CreateHead(out _);
            var names = _reader.Names();
            _reader.Expect("as");
            var rows = Within(new(null) { Level = _scope.Level + 1 }, Query);
            return rows with { Columns = Renamed(rows.Columns, names) };
        }
        finally
        {
            _reader = outer;
        }
    }

    [GeneratedRegex(@"^CREATE VIEW \S+ AS SELECT\n-- (.*?)\n\* FROM ", RegexOptions.Singleline)]
    private static partial Regex StoredView();

    [GeneratedRegex(@"[\r\n]")]
    private static partial Regex LineEnd();

    [GeneratedRegex(@"([\r\n])-- ")]
    private static partial Regex CommentedLine();
}
