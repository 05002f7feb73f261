using System.Globalization;
using System.Text;

namespace Cluster.Shared;

/// <summary>
/// The encodings that text files may have: those of .NET and of System.Text.Encoding.CodePages, by the names that they have there, in
/// Python or in iconv.
/// </summary>
internal static class TextEncodings
{
    /// <summary>The ending of a name that accepts damaged bytes, as in <c>utf-8-lossy</c>.</summary>
    public const string Lossy = "-lossy";

    /// <summary>Returns the code page of that name, or null if there is none.</summary>
    public static int? Find(string name, out bool isLossy)
    {
        name = name.Trim().ToLowerInvariant();
        isLossy = name.EndsWith(Lossy, StringComparison.Ordinal);
        name = isLossy ? name[..^Lossy.Length] : name;
        var plain = name.Replace('_', '-');
        return (CodePageOf(plain) is { } codePage ? Try(() => Get(codePage)) : Get(name) ?? Get(plain))?.CodePage;
    }

    public static Encoding Get(int codePage) => CodePagesEncodingProvider.Instance.GetEncoding(codePage) ?? Encoding.GetEncoding(codePage);

    public static string Unknown(string name) => $"The encoding '{name}' is not known. "
        + "Names are, for example, utf-8, utf-8-lossy, utf-16, windows-1252, iso-8859-15, gbk, big5, shift_jis and euc-kr.";

    /// <summary>Code pages by number (<c>1252</c>, <c>cp1252</c>), and the names without a hyphen, which .NET does not know.</summary>
    private static int? CodePageOf(string name) => name switch
    {
        "utf8" or "utf-8-sig" => 65001,
        "utf16" => 1200,
        "utf32" => 12000,
        "latin-1" => 28591,
        _ => int.TryParse(
            name.StartsWith("cp", StringComparison.Ordinal) ? name[2..] : name,
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number)
            && number > 0 ? number : null,
    };

    private static Encoding? Get(string name) =>
        Try(() => CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name));

    private static Encoding? Try(Func<Encoding> get)
    {
        try
        {
            return get();
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }
}
