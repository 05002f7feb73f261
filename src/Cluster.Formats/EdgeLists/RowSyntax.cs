namespace Cluster.Formats;

/// <summary>How the rows of a file differ from CSV.</summary>
[Flags]
internal enum RowSyntax
{
    None = 0,

    /// <summary>Any run of spaces and tabs separates two fields.</summary>
    Blanks = 1,

    /// <summary>A line whose first word has only # and % is a comment. #tag may be a vertex.</summary>
    Comments = 2,

    /// <summary>Every line that begins with # or % is a comment. With <see cref="Blanks"/>, a comment may also follow an edge.</summary>
    AllComments = 4,

    /// <summary>A quote is an ordinary character.</summary>
    NoQuotes = 8,

    /// <summary>A quoted value may have lines that look like rows. See <see cref="QuotedLines"/>.</summary>
    TrustedQuotes = 16,
}
