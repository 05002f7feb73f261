namespace Cluster.PgWire;

/// <summary>PostgreSQL's error codes. A failed statement never has the class 53 or 58, for which Npgsql empties its pool.</summary>
internal static class SqlState
{
    public const string Warning = "01000";
    public const string ProtocolViolation = "08P01";
    public const string NotSupported = "0A000";
    public const string OutOfRange = "22003";
    public const string InvalidTime = "22007";
    public const string InvalidPattern = "2201B";
    public const string InvalidCharacter = "22021";
    public const string InvalidArgument = "22023";
    public const string InvalidText = "22P02";
    public const string InvalidBinary = "22P03";
    public const string BadCopyFormat = "22P04";
    public const string InTransaction = "25001";
    public const string ReadOnly = "25006";
    public const string NoTransaction = "25P01";
    public const string FailedTransaction = "25P02";
    public const string UnknownStatement = "26000";
    public const string NotAuthorized = "28000";
    public const string WrongPassword = "28P01";
    public const string HasDependents = "2BP01";
    public const string UnknownPortal = "34000";
    public const string UnknownSavepoint = "3B001";
    public const string UnknownDatabase = "3D000";
    public const string Conflict = "40001";
    public const string OutcomeUnknown = "40003";
    public const string AccessDenied = "42501";
    public const string SyntaxError = "42601";
    public const string AmbiguousColumn = "42702";
    public const string UnknownColumn = "42703";
    public const string UnknownSetting = "42704";
    public const string UnknownObject = UnknownSetting;
    public const string TypeMismatch = "42804";
    public const string WrongKind = "42809";
    public const string UnknownFunction = "42883";
    public const string UnknownTable = "42P01";
    public const string UnknownParameter = "42P02";
    public const string DuplicatePortal = "42P03";
    public const string DuplicateStatement = "42P05";
    public const string DuplicateTable = "42P07";
    public const string UnclearType = "42P18";
    public const string WrongWindow = "42P20";
    public const string OutOfMemory = "53200";
    public const string TooManyConnections = "53300";
    public const string LimitExceeded = "54000";
    public const string Canceled = "57014";
    public const string Unavailable = "55000";
    public const string InternalError = "XX000";

    private const string DataError = "22000";

    /// <summary>Silos report failures as text. The first phrase that occurs in its first line decides.</summary>
    private static readonly (string Phrase, string State)[] Phrases =
    [
        (StagedTable.Conflict, Conflict), ("created during this block", Conflict), ("Under REPEATABLE READ", InTransaction),
        ("already exists", DuplicateTable),
        ("out of range for the destination type", OutOfRange), ("An aggregate function cannot", "42803"),
        ("Conversion Error", InvalidText), ("Out of Range Error", OutOfRange), ("syntax error", SyntaxError), ("Parser Error", SyntaxError),
        ("unterminated", SyntaxError), ("Table with name", UnknownTable), ("There is no table", UnknownTable),
        ("Referenced column", UnknownColumn), ("does not have a column", UnknownColumn), ("Function with name", UnknownFunction),
        ("No function matches", UnknownFunction), ("Binder Error", "42000"), ("Catalog Error", "42000"), ("No files found", UnknownTable),
        ("Only queries", NotSupported), ("not supported", NotSupported), ("Sql:MaxResultBytes", LimitExceeded),
        ("Sql:MemoryBytes", LimitExceeded), ("Sql:TimeLimit", Canceled), ("division by zero", "22012"),
    ];

    /// <summary>Returns the code for the message of a failed statement.</summary>
    public static string Of(string message)
    {
        var line = message.Split('\n', 2)[0];
        return Array.Find(Phrases, known => line.Contains(known.Phrase, StringComparison.Ordinal)).State ?? DataError;
    }
}
