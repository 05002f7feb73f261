using System.Text;
using System.Text.Unicode;
using Cluster.Data.Pipelines;

namespace Cluster.Data;

/// <summary>
/// Produces any number of output strings from one input string, as UTF-8 and without allocating strings. See
/// <see cref="DatasetExtensions.SelectMany"/>.
/// </summary>
/// <param name="text">The input as UTF-8. The span is valid only during the call.</param>
/// <param name="output">Receives the output strings.</param>
public delegate void Utf8Selector(ReadOnlySpan<byte> text, TextOutput output);

/// <summary>Receives the output of a <see cref="Utf8Selector"/>. It is valid only during that call.</summary>
public sealed class TextOutput
{
    private readonly Receiver<string> _next;
    private readonly IUtf8Receiver? _utf8;

    internal TextOutput(Receiver<string> next) => (_next, _utf8) = (next, next as IUtf8Receiver);

    /// <summary>
    /// Adds a string, given as UTF-8. The bytes are copied. Each invalid sequence, such as a truncated character, becomes U+FFFD.
    /// </summary>
    public void Add(ReadOnlySpan<byte> text)
    {
        if (_utf8 is not null && (IsShortAscii(text) || Utf8.IsValid(text)))
            _utf8.Take(text);
        else
            _next.Take(Encoding.UTF8.GetString(text));
    }

    /// <summary>A fast path for most words, which avoids the setup cost of the framework's validation.</summary>
    private static bool IsShortAscii(ReadOnlySpan<byte> text) =>
        text.Length <= sizeof(ulong) && (ShortBytes.Load(text) & 0x8080808080808080) == 0;
}
