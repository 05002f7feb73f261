using System.Text;

namespace Cluster.Formats;

/// <summary>Recognizes a header in the middle of a file, as after <c>cat a.csv b.csv</c>.</summary>
internal static class RepeatedHeader
{
    /// <summary>Whether a row that equals these names cannot be data.</summary>
    public static bool IsUnlikeData(string[] names) =>
        names.Length > 1 && Array.Exists(names, name => name.Length > 0 && !NumberText.IsNumber(Encoding.UTF8.GetBytes(name)));

    /// <summary>Whether a field repeats a name. The second file may have begun with a byte-order mark.</summary>
    public static bool Is(ReadOnlySpan<char> field, string name) =>
        (field is ['\uFEFF', .. var rest] ? rest.Trim('"') : field).Trim().SequenceEqual(name.AsSpan().Trim());
}
