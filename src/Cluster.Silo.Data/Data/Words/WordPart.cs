using System.Globalization;
using System.Text;

namespace Cluster.Silo.Data.Words;

/// <summary>A character's role in a word, based on Unicode's Word_Break property (UAX #29).</summary>
internal enum WordPart : byte
{
    /// <summary>It ends a word and belongs to none: white space, punctuation, symbols.</summary>
    None,
    Letter,
    HebrewLetter,
    Digit,
    Katakana,

    /// <summary>A word of its own: Chinese characters and hiragana.</summary>
    Single,

    /// <summary>Joins the characters on both sides, as an underscore does.</summary>
    Connector,

    /// <summary>Joins letters: a colon, a middle dot.</summary>
    BetweenLetters,

    /// <summary>Joins digits: a comma, a semicolon.</summary>
    BetweenDigits,

    /// <summary>Joins letters, or digits: a full stop, an apostrophe.</summary>
    Between,

    /// <summary>Joins Hebrew letters: a quotation mark.</summary>
    BetweenHebrewLetters,

    /// <summary>Belongs to the character before it: accents, vowel signs.</summary>
    Mark,

    /// <summary>Invisible and ignored: soft hyphens, joiners, directional marks.</summary>
    Ignored,
}

/// <summary>Finds the <see cref="WordPart"/> of characters.</summary>
internal static class WordParts
{
    private static readonly WordPart[] Ascii = [.. Enumerable.Range(0, 128).Select(value => Classify(new Rune(value)))];

    public static WordPart OfAscii(byte value) => Ascii[value];

    public static WordPart Of(Rune rune) => rune.IsAscii ? Ascii[rune.Value] : Classify(rune);

    private static WordPart Classify(Rune rune) => rune.Value switch
    {
        '.' or '\'' or 0x2018 or 0x2019 or 0x2024 or 0xFE52 or 0xFF07 or 0xFF0E => WordPart.Between,
        ':' or 0xB7 or 0x387 or 0x55F or 0x5F4 or 0x2027 or 0xFE13 or 0xFE55 or 0xFF1A => WordPart.BetweenLetters,
        ',' or ';' or 0x37E or 0x589 or 0x60C or 0x60D or 0x66B or 0x66C or 0x7F8 or 0x2044 or 0xFE10 or 0xFE14 or 0xFE50 or 0xFE54
            or 0xFF0C or 0xFF1B =>
            WordPart.BetweenDigits,
        '"' => WordPart.BetweenHebrewLetters,
        0x202F => WordPart.Connector,
        0x200B => WordPart.None,
        0x200C or 0xFF9E or 0xFF9F or 0x309B or 0x309C or 0x30A0 or >= 0x2C2 and <= 0x2DF or >= 0x55A and <= 0x55C or 0x55E or 0x58A
            or 0x5F3 =>
            WordPart.Mark,
        >= 0x5D0 and <= 0x5F2 or >= 0xFB1D and <= 0xFB4F => Rune.IsLetter(rune) ? WordPart.HebrewLetter : Other(rune),
        >= 0x3031 and <= 0x3035 or >= 0x30A1 and <= 0x30FA or >= 0x30FC and <= 0x30FF
            or >= 0x31F0 and <= 0x31FF or >= 0x32D0 and <= 0x32FE or >= 0x3300 and <= 0x3357 or >= 0xFF66 and <= 0xFF9D
            or 0x1B000 or >= 0x1B120 and <= 0x1B122 or 0x1B155 or >= 0x1B164 and <= 0x1B167 => WordPart.Katakana,
        >= 0x3041 and <= 0x309F => Rune.IsLetter(rune) ? WordPart.Single : Other(rune),
        0x3005 or 0x3006 or 0x3007 or >= 0x3021 and <= 0x3029 or >= 0x3038 and <= 0x303B or >= 0x3400 and <= 0x4DBF or >= 0x4E00
            and <= 0x9FFF or >= 0xF900 and <= 0xFAFF
            or >= 0x16FE4 and <= 0x18DFF or >= 0x1B001 and <= 0x1B11F or >= 0x1B132 and <= 0x1B152 or >= 0x1B170 and <= 0x1B2FF
            or >= 0x20000 and <= 0x3FFFF =>
                WordPart.Single,
        _ => Other(rune),
    };

    private static WordPart Other(Rune rune) => Rune.GetUnicodeCategory(rune) switch
    {
        UnicodeCategory.UppercaseLetter or UnicodeCategory.LowercaseLetter or UnicodeCategory.TitlecaseLetter
            or UnicodeCategory.ModifierLetter
            or UnicodeCategory.OtherLetter or UnicodeCategory.LetterNumber => WordPart.Letter,
        UnicodeCategory.DecimalDigitNumber => WordPart.Digit,
        UnicodeCategory.ConnectorPunctuation => WordPart.Connector,
        UnicodeCategory.NonSpacingMark or UnicodeCategory.SpacingCombiningMark or UnicodeCategory.EnclosingMark => WordPart.Mark,
        UnicodeCategory.Format => WordPart.Ignored,
        _ => WordPart.None,
    };
}
