namespace Cluster.Data;

/// <summary>The format of a job's result file.</summary>
public enum OutputFormat
{
    /// <summary>
    /// One <c>key TAB value LF</c> line per entry, sorted by value descending, then by key bytes. A word count writes words byte for byte.
    /// Custom jobs escape a backslash, TAB, LF or CR in a key as <c>\\</c>, <c>\t</c>, <c>\n</c> or <c>\r</c>.
    /// </summary>
    Tsv,

    /// <summary>
    /// A JSON array in the same order, with one <c>{"key":"...","value":...}</c> per line. Invalid UTF-8 appears as U+FFFD, so different
    /// keys may look identical. Control characters are escaped as <c>\u00xx</c>.
    /// </summary>
    Json,
}
