namespace Cluster.Formats;

/// <summary>How the rows of an edge list differ from CSV.</summary>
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
}
