using System.Text;
using System.Text.Unicode;
using Cluster.Data.Pipelines;

namespace Cluster.Data;

/// <summary>Adds any number of texts for one text, without making strings. See <see cref="DatasetExtensions.SelectMany"/>.</summary>
/// <param name="text">The text as UTF-8. The span is valid during the call only.</param>
/// <param name="output">Takes the texts.</param>
public delegate void Utf8Selector(ReadOnlySpan<byte> text, TextOutput output);

/// <summary>Takes the texts that a <see cref="Utf8Selector"/> makes. Use it during that call only.</summary>
public sealed class TextOutput
{
    private readonly Receiver<string> _next;
    private readonly IUtf8Receiver? _utf8;

    internal TextOutput(Receiver<string> next) => (_next, _utf8) = (next, next as IUtf8Receiver);

    /// <summary>Adds a text, given as UTF-8. The bytes are copied. Each invalid sequence, such as a character that was cut, becomes U+FFFD.</summary>
    public void Add(ReadOnlySpan<byte> text)
    {
        if (_utf8 is not null && (IsShortAscii(text) || Utf8.IsValid(text)))
        {
            _utf8.Take(text);
        }
        else
        {
            _next.Take(Encoding.UTF8.GetString(text));
        }
    }

    /// <summary>Most words are. The framework's checks take longer to begin than this takes.</summary>
    private static bool IsShortAscii(ReadOnlySpan<byte> text) => text.Length <= sizeof(ulong) && (ShortBytes.Load(text) & 0x8080808080808080) == 0;
}
