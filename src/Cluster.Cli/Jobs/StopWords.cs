using System.Text;
using System.Text.Json;

namespace Cluster.Cli.Jobs;

/// <summary>Loads stop words from an embedded language list (from stopwords-iso), or from a file with one word per line.</summary>
internal static class StopWords
{
    /// <summary>For files without a byte-order mark; one that has a mark is read in the encoding that it names.</summary>
    private static readonly Encoding StrictUtf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Reads all lists that were named, each word once.</summary>
    /// <exception cref="CommandFailedException">A name is neither a language nor a valid text file (exit code 2).</exception>
    public static IReadOnlyList<string> Read(IReadOnlyCollection<string> names, Terminal terminal)
    {
        if (names.Count == 0)
            return [];

        using var languages = Languages();
        return [.. names.SelectMany(name => Read(name, languages.RootElement, terminal)).Distinct(StringComparer.Ordinal)];
    }

    public static IReadOnlyList<string> LanguageNames()
    {
        using var languages = Languages();
        return [.. languages.RootElement.EnumerateObject().Select(language => language.Name).Order(StringComparer.Ordinal)];
    }

    private static IReadOnlyList<string> Read(string name, JsonElement languages, Terminal terminal)
    {
        // Languages take precedence. A file with the same name can be specified as ./en.
        if (languages.TryGetProperty(name, out var words))
            return [.. words.EnumerateArray().Select(word => word.GetString()!)];

        var path = terminal.FullPath(name);
        if (!File.Exists(path))
        {
            throw new CommandFailedException(
                ExitCode.Usage,
                $"--stop-words {name} is neither a file nor a known language. Languages: {string.Join(' ', LanguageNames())}.");
        }

        try
        {
            return [.. File.ReadLines(path, StrictUtf8).Select(line => line.Trim()).Where(line => line.Length > 0)];
        }
        catch (DecoderFallbackException)
        {
            throw new CommandFailedException(
                ExitCode.Usage, $"--stop-words {name} is not valid UTF-8, so its words would not match. Save it as UTF-8.");
        }
    }

    private static JsonDocument Languages()
    {
        using var stream = typeof(StopWords).Assembly.GetManifestResourceStream("stopwords-iso.json")!;
        return JsonDocument.Parse(stream);
    }
}
