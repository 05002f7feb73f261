namespace Cluster.Data;

/// <summary>Specifies how text is split into words.</summary>
public enum WordDefinition
{
    /// <summary>Maximal runs of bytes other than ASCII white space (09-0D and 20). This is the default and the fastest.</summary>
    Ascii,

    /// <summary>Maximal runs of characters other than Unicode white space, as in Python's <c>str.split()</c>.</summary>
    Unicode,

    /// <summary>
    /// The result of <c>line.Split(' ')</c> on each line, without decoding the bytes. LF separates lines, so one more line, possibly empty,
    /// follows the last LF. One trailing CR is removed from each line. Empty words are counted separately.
    /// </summary>
    Space,

    /// <summary>
    /// Natural-language words without surrounding punctuation: letters, digits and marks between Unicode word boundaries (UAX #29).
    /// <c>don't</c>, <c>3.14</c> and <c>snake_case</c> are one word each, and <c>e-mail</c> is two. Each Chinese or hiragana character
    /// counts as one word.
    /// </summary>
    Text,
}
