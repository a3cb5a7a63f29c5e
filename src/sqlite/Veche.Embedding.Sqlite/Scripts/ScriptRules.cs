using SQLitePCL;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite.Scripts;

/// <summary>What an operator's script may do: it stays in one transaction, reaches no other file, and changes no setting of the process.</summary>
internal sealed class ScriptRules
{
    public const int MaxValueBytes = 64 << 20;

    /// <summary>With an argument, other pragmas may name a file, or change the locking or the whole process. Without one, all only report.</summary>
    private static readonly HashSet<string> Pragmas = new(StringComparer.OrdinalIgnoreCase)
    {
        "application_id", "defer_foreign_keys", "foreign_key_check", "foreign_key_list", "index_info", "index_list", "index_xinfo", "integrity_check",
        "quick_check", "secure_delete", "table_info", "table_list", "table_xinfo", "user_version",
    };

    private readonly sqlite3 _db;

    /// <summary>The rows that had changed at each savepoint.</summary>
    private readonly Dictionary<string, long> _savepoints = new(StringComparer.OrdinalIgnoreCase);
    private long _undone;

    public ScriptRules(sqlite3 db)
    {
        _db = db;
        sqlite3_limit(db, SQLITE_LIMIT_ATTACHED, 0);
        sqlite3_limit(db, SQLITE_LIMIT_LENGTH, MaxValueBytes);
        sqlite3_db_config(db, SQLITE_DBCONFIG_DEFENSIVE, 1, out _);
        sqlite3_set_authorizer(db, new strdelegate_authorizer((_, action, first, second, _, _) => Authorize(action, first, second)), null);
    }

    /// <summary>Set while a statement of the script is being prepared.</summary>
    public bool IsPreparing { get; set; }

    /// <summary>The script's transaction has begun.</summary>
    public bool HasBegun { get; set; }

    /// <summary>The prepared statement has had its effect, or is to have none.</summary>
    public bool IsHandled { get; set; }

    /// <summary>The script has a <c>BEGIN</c> whose <c>COMMIT</c> has not come yet.</summary>
    public bool AwaitsCommit { get; private set; }

    /// <summary>Rows that have changed, without those that were rolled back to a savepoint.</summary>
    public long Changes => sqlite3_total_changes(_db) - _undone;

    /// <summary>Why a statement was denied.</summary>
    public string? Refusal { get; private set; }

    private int Authorize(int action, string? first, string? second) => action switch
    {
        SQLITE_ATTACH or SQLITE_DETACH => Deny("a script reaches no other file, so ATTACH is not allowed"),
        SQLITE_FUNCTION when second is "load_extension" or "fts3_tokenizer" => Deny($"{second} is not allowed"),
        SQLITE_TRANSACTION when IsPreparing => NoteTransaction(first),
        SQLITE_SAVEPOINT when IsPreparing => NoteSavepoint(first, second!),
        SQLITE_PRAGMA when second is not null && "foreign_keys".Equals(first, StringComparison.OrdinalIgnoreCase) => NoteForeignKeys(),
        SQLITE_PRAGMA when second is not null && !Pragmas.Contains(first!) => Deny($"PRAGMA {first} can only be read here"),
        _ => SQLITE_OK,
    };

    /// <summary>
    /// Dumps and generated migrations have their own <c>BEGIN</c> and <c>COMMIT</c>. They must match, since the script may have been cut short.
    /// </summary>
    private int NoteTransaction(string? verb)
    {
        if (verb != (AwaitsCommit ? "COMMIT" : "BEGIN"))
        {
            return Deny(verb == "ROLLBACK" ? "a script is one transaction. To try changes out, send: SAVEPOINT s; ...; ROLLBACK TO s; RELEASE s;"
                : AwaitsCommit ? "BEGIN comes twice without a COMMIT"
                : "COMMIT comes without a BEGIN");
        }

        (AwaitsCommit, IsHandled) = (!AwaitsCommit, true);
        return SQLITE_IGNORE;
    }

    private int NoteSavepoint(string? verb, string name)
    {
        if (verb == "BEGIN")
        {
            _savepoints[name] = Changes;
        }
        else if (verb == "ROLLBACK" && _savepoints.TryGetValue(name, out long before))
        {
            _undone += Changes - before;
        }

        return SQLITE_OK;
    }

    /// <summary>Within a transaction SQLite ignores it, and a DROP TABLE after it would then delete the rows that refer to that table.</summary>
    private int NoteForeignKeys()
    {
        IsHandled = true;
        return HasBegun ? Deny("a script is one transaction, so PRAGMA foreign_keys works only as its first statement. Move it there") : SQLITE_OK;
    }

    private int Deny(string reason)
    {
        Refusal = reason;
        return SQLITE_DENY;
    }
}
