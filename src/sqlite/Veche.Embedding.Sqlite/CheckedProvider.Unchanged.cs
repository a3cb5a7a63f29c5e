using SQLitePCL;

namespace Veche.Embedding.Sqlite;

/// <summary>The calls that begin and end no transaction. They are passed on as they are.</summary>
internal sealed partial class CheckedProvider
{
    public int sqlite3_enable_shared_cache(int enable) => inner.sqlite3_enable_shared_cache(enable);
    public void sqlite3_interrupt(sqlite3 db) => inner.sqlite3_interrupt(db);
    public int sqlite3__vfs__delete(utf8z vfs, utf8z pathname, int syncDir) => inner.sqlite3__vfs__delete(vfs, pathname, syncDir);
    public int sqlite3_threadsafe() => inner.sqlite3_threadsafe();
    public utf8z sqlite3_libversion() => inner.sqlite3_libversion();
    public int sqlite3_libversion_number() => inner.sqlite3_libversion_number();
    public utf8z sqlite3_sourceid() => inner.sqlite3_sourceid();
    public long sqlite3_memory_used() => inner.sqlite3_memory_used();
    public long sqlite3_memory_highwater(int resetFlag) => inner.sqlite3_memory_highwater(resetFlag);
    public long sqlite3_soft_heap_limit64(long n) => inner.sqlite3_soft_heap_limit64(n);
    public long sqlite3_hard_heap_limit64(long n) => inner.sqlite3_hard_heap_limit64(n);
    public int sqlite3_status(int op, out int current, out int highwater, int resetFlag) => inner.sqlite3_status(op, out current, out highwater, resetFlag);
    public int sqlite3_db_readonly(sqlite3 db, utf8z dbName) => inner.sqlite3_db_readonly(db, dbName);
    public utf8z sqlite3_errmsg(sqlite3 db) => inner.sqlite3_errmsg(db);
    public long sqlite3_last_insert_rowid(sqlite3 db) => inner.sqlite3_last_insert_rowid(db);
    public int sqlite3_changes(sqlite3 db) => inner.sqlite3_changes(db);
    public int sqlite3_total_changes(sqlite3 db) => inner.sqlite3_total_changes(db);
    public int sqlite3_get_autocommit(sqlite3 db) => inner.sqlite3_get_autocommit(db);
    public int sqlite3_busy_timeout(sqlite3 db, int ms) => inner.sqlite3_busy_timeout(db, ms);
    public int sqlite3_extended_result_codes(sqlite3 db, int onoff) => inner.sqlite3_extended_result_codes(db, onoff);
    public int sqlite3_errcode(sqlite3 db) => inner.sqlite3_errcode(db);
    public int sqlite3_extended_errcode(sqlite3 db) => inner.sqlite3_extended_errcode(db);
    public utf8z sqlite3_errstr(int rc) => inner.sqlite3_errstr(rc);
    public int sqlite3_clear_bindings(sqlite3_stmt stmt) => inner.sqlite3_clear_bindings(stmt);
    public int sqlite3_stmt_status(sqlite3_stmt stmt, int op, int resetFlg) => inner.sqlite3_stmt_status(stmt, op, resetFlg);
    public utf8z sqlite3_sql(sqlite3_stmt stmt) => inner.sqlite3_sql(stmt);
    public nint sqlite3_db_handle(nint stmt) => inner.sqlite3_db_handle(stmt);
    public nint sqlite3_next_stmt(sqlite3 db, nint stmt) => inner.sqlite3_next_stmt(db, stmt);
    public int sqlite3_bind_zeroblob(sqlite3_stmt stmt, int index, int size) => inner.sqlite3_bind_zeroblob(stmt, index, size);
    public utf8z sqlite3_bind_parameter_name(sqlite3_stmt stmt, int index) => inner.sqlite3_bind_parameter_name(stmt, index);
    public int sqlite3_bind_blob(sqlite3_stmt stmt, int index, ReadOnlySpan<byte> blob) => inner.sqlite3_bind_blob(stmt, index, blob);
    public int sqlite3_bind_double(sqlite3_stmt stmt, int index, double val) => inner.sqlite3_bind_double(stmt, index, val);
    public int sqlite3_bind_int(sqlite3_stmt stmt, int index, int val) => inner.sqlite3_bind_int(stmt, index, val);
    public int sqlite3_bind_int64(sqlite3_stmt stmt, int index, long val) => inner.sqlite3_bind_int64(stmt, index, val);
    public int sqlite3_bind_null(sqlite3_stmt stmt, int index) => inner.sqlite3_bind_null(stmt, index);
    public int sqlite3_bind_text(sqlite3_stmt stmt, int index, ReadOnlySpan<byte> text) => inner.sqlite3_bind_text(stmt, index, text);
    public int sqlite3_bind_text16(sqlite3_stmt stmt, int index, ReadOnlySpan<char> text) => inner.sqlite3_bind_text16(stmt, index, text);
    public int sqlite3_bind_text(sqlite3_stmt stmt, int index, utf8z text) => inner.sqlite3_bind_text(stmt, index, text);
    public int sqlite3_bind_parameter_count(sqlite3_stmt stmt) => inner.sqlite3_bind_parameter_count(stmt);
    public int sqlite3_bind_parameter_index(sqlite3_stmt stmt, utf8z strName) => inner.sqlite3_bind_parameter_index(stmt, strName);
    public utf8z sqlite3_column_database_name(sqlite3_stmt stmt, int index) => inner.sqlite3_column_database_name(stmt, index);
    public utf8z sqlite3_column_name(sqlite3_stmt stmt, int index) => inner.sqlite3_column_name(stmt, index);
    public utf8z sqlite3_column_origin_name(sqlite3_stmt stmt, int index) => inner.sqlite3_column_origin_name(stmt, index);
    public utf8z sqlite3_column_table_name(sqlite3_stmt stmt, int index) => inner.sqlite3_column_table_name(stmt, index);
    public utf8z sqlite3_column_text(sqlite3_stmt stmt, int index) => inner.sqlite3_column_text(stmt, index);
    public int sqlite3_data_count(sqlite3_stmt stmt) => inner.sqlite3_data_count(stmt);
    public int sqlite3_column_count(sqlite3_stmt stmt) => inner.sqlite3_column_count(stmt);
    public double sqlite3_column_double(sqlite3_stmt stmt, int index) => inner.sqlite3_column_double(stmt, index);
    public int sqlite3_column_int(sqlite3_stmt stmt, int index) => inner.sqlite3_column_int(stmt, index);
    public long sqlite3_column_int64(sqlite3_stmt stmt, int index) => inner.sqlite3_column_int64(stmt, index);
    public ReadOnlySpan<byte> sqlite3_column_blob(sqlite3_stmt stmt, int index) => inner.sqlite3_column_blob(stmt, index);
    public int sqlite3_column_bytes(sqlite3_stmt stmt, int index) => inner.sqlite3_column_bytes(stmt, index);
    public int sqlite3_column_type(sqlite3_stmt stmt, int index) => inner.sqlite3_column_type(stmt, index);
    public utf8z sqlite3_column_decltype(sqlite3_stmt stmt, int index) => inner.sqlite3_column_decltype(stmt, index);
    public int sqlite3_snapshot_get(sqlite3 db, utf8z schema, out nint snap) => inner.sqlite3_snapshot_get(db, schema, out snap);
    public int sqlite3_snapshot_cmp(sqlite3_snapshot p1, sqlite3_snapshot p2) => inner.sqlite3_snapshot_cmp(p1, p2);
    public int sqlite3_snapshot_open(sqlite3 db, utf8z schema, sqlite3_snapshot snap) => inner.sqlite3_snapshot_open(db, schema, snap);
    public int sqlite3_snapshot_recover(sqlite3 db, utf8z name) => inner.sqlite3_snapshot_recover(db, name);
    public void sqlite3_snapshot_free(nint snap) => inner.sqlite3_snapshot_free(snap);
    public sqlite3_backup sqlite3_backup_init(sqlite3 destDb, utf8z destName, sqlite3 sourceDb, utf8z sourceName) =>
        inner.sqlite3_backup_init(destDb, destName, sourceDb, sourceName);
    public int sqlite3_backup_remaining(sqlite3_backup backup) => inner.sqlite3_backup_remaining(backup);
    public int sqlite3_backup_pagecount(sqlite3_backup backup) => inner.sqlite3_backup_pagecount(backup);
    public int sqlite3_blob_bytes(sqlite3_blob blob) => inner.sqlite3_blob_bytes(blob);
    public int sqlite3_config_log(delegate_log func, object v) => inner.sqlite3_config_log(func, v);
    public void sqlite3_log(int errcode, utf8z s) => inner.sqlite3_log(errcode, s);
    public void sqlite3_commit_hook(sqlite3 db, delegate_commit func, object v) => inner.sqlite3_commit_hook(db, func, v);
    public void sqlite3_rollback_hook(sqlite3 db, delegate_rollback func, object v) => inner.sqlite3_rollback_hook(db, func, v);
    public void sqlite3_trace(sqlite3 db, delegate_trace func, object v) => inner.sqlite3_trace(db, func, v);
    public void sqlite3_profile(sqlite3 db, delegate_profile func, object v) => inner.sqlite3_profile(db, func, v);
    public void sqlite3_progress_handler(sqlite3 db, int instructions, delegate_progress func, object v) =>
        inner.sqlite3_progress_handler(db, instructions, func, v);
    public void sqlite3_update_hook(sqlite3 db, delegate_update func, object v) => inner.sqlite3_update_hook(db, func, v);
    public int sqlite3_create_collation(sqlite3 db, byte[] name, object v, delegate_collation func) => inner.sqlite3_create_collation(db, name, v, func);
    public int sqlite3_create_function(sqlite3 db, byte[] name, int nArg, int flags, object v, delegate_function_scalar func) =>
        inner.sqlite3_create_function(db, name, nArg, flags, v, func);
    public int sqlite3_create_function(
        sqlite3 db, byte[] name, int nArg, int flags, object v, delegate_function_aggregate_step func_step, delegate_function_aggregate_final func_final) =>
        inner.sqlite3_create_function(db, name, nArg, flags, v, func_step, func_final);
    public int sqlite3_db_status(sqlite3 db, int op, out int current, out int highest, int resetFlg) =>
        inner.sqlite3_db_status(db, op, out current, out highest, resetFlg);
    public void sqlite3_result_blob(nint context, ReadOnlySpan<byte> val) => inner.sqlite3_result_blob(context, val);
    public void sqlite3_result_double(nint context, double val) => inner.sqlite3_result_double(context, val);
    public void sqlite3_result_error(nint context, ReadOnlySpan<byte> strErr) => inner.sqlite3_result_error(context, strErr);
    public void sqlite3_result_error(nint context, utf8z strErr) => inner.sqlite3_result_error(context, strErr);
    public void sqlite3_result_int(nint context, int val) => inner.sqlite3_result_int(context, val);
    public void sqlite3_result_int64(nint context, long val) => inner.sqlite3_result_int64(context, val);
    public void sqlite3_result_null(nint context) => inner.sqlite3_result_null(context);
    public void sqlite3_result_text(nint context, ReadOnlySpan<byte> val) => inner.sqlite3_result_text(context, val);
    public void sqlite3_result_text(nint context, utf8z val) => inner.sqlite3_result_text(context, val);
    public void sqlite3_result_zeroblob(nint context, int n) => inner.sqlite3_result_zeroblob(context, n);
    public void sqlite3_result_error_toobig(nint context) => inner.sqlite3_result_error_toobig(context);
    public void sqlite3_result_error_nomem(nint context) => inner.sqlite3_result_error_nomem(context);
    public void sqlite3_result_error_code(nint context, int code) => inner.sqlite3_result_error_code(context, code);
    public ReadOnlySpan<byte> sqlite3_value_blob(nint p) => inner.sqlite3_value_blob(p);
    public int sqlite3_value_bytes(nint p) => inner.sqlite3_value_bytes(p);
    public double sqlite3_value_double(nint p) => inner.sqlite3_value_double(p);
    public int sqlite3_value_int(nint p) => inner.sqlite3_value_int(p);
    public long sqlite3_value_int64(nint p) => inner.sqlite3_value_int64(p);
    public int sqlite3_value_type(nint p) => inner.sqlite3_value_type(p);
    public utf8z sqlite3_value_text(nint p) => inner.sqlite3_value_text(p);
    public int sqlite3_stmt_isexplain(sqlite3_stmt stmt) => inner.sqlite3_stmt_isexplain(stmt);
    public int sqlite3_stmt_busy(sqlite3_stmt stmt) => inner.sqlite3_stmt_busy(stmt);
    public int sqlite3_stmt_readonly(sqlite3_stmt stmt) => inner.sqlite3_stmt_readonly(stmt);
    public int sqlite3_complete(utf8z sql) => inner.sqlite3_complete(sql);
    public int sqlite3_compileoption_used(utf8z sql) => inner.sqlite3_compileoption_used(sql);
    public utf8z sqlite3_compileoption_get(int n) => inner.sqlite3_compileoption_get(n);
    public int sqlite3_wal_autocheckpoint(sqlite3 db, int n) => inner.sqlite3_wal_autocheckpoint(db, n);
    public int sqlite3_wal_checkpoint(sqlite3 db, utf8z dbName) => inner.sqlite3_wal_checkpoint(db, dbName);
    public int sqlite3_wal_checkpoint_v2(sqlite3 db, utf8z dbName, int eMode, out int logSize, out int framesCheckPointed) =>
        inner.sqlite3_wal_checkpoint_v2(db, dbName, eMode, out logSize, out framesCheckPointed);
    public int sqlite3_table_column_metadata(
        sqlite3 db, utf8z dbName, utf8z tblName, utf8z colName, out utf8z dataType, out utf8z collSeq, out int notNull, out int primaryKey, out int autoInc) =>
        inner.sqlite3_table_column_metadata(db, dbName, tblName, colName, out dataType, out collSeq, out notNull, out primaryKey, out autoInc);
    public int sqlite3_set_authorizer(sqlite3 db, delegate_authorizer authorizer, object user_data) => inner.sqlite3_set_authorizer(db, authorizer, user_data);
    public int sqlite3_stricmp(nint p, nint q) => inner.sqlite3_stricmp(p, q);
    public int sqlite3_strnicmp(nint p, nint q, int n) => inner.sqlite3_strnicmp(p, q, n);
    public nint sqlite3_malloc(int n) => inner.sqlite3_malloc(n);
    public nint sqlite3_malloc64(long n) => inner.sqlite3_malloc64(n);
    public void sqlite3_free(nint p) => inner.sqlite3_free(p);
    public int sqlite3_key(sqlite3 db, ReadOnlySpan<byte> key) => inner.sqlite3_key(db, key);
    public int sqlite3_key_v2(sqlite3 db, utf8z dbname, ReadOnlySpan<byte> key) => inner.sqlite3_key_v2(db, dbname, key);
    public int sqlite3_rekey(sqlite3 db, ReadOnlySpan<byte> key) => inner.sqlite3_rekey(db, key);
    public int sqlite3_rekey_v2(sqlite3 db, utf8z dbname, ReadOnlySpan<byte> key) => inner.sqlite3_rekey_v2(db, dbname, key);
    public int sqlite3_load_extension(sqlite3 db, utf8z zFile, utf8z zProc, out utf8z pzErrMsg) =>
        inner.sqlite3_load_extension(db, zFile, zProc, out pzErrMsg);
    public int sqlite3_initialize() => inner.sqlite3_initialize();
    public int sqlite3_shutdown() => inner.sqlite3_shutdown();
    public int sqlite3_limit(sqlite3 db, int id, int newVal) => inner.sqlite3_limit(db, id, newVal);
    public int sqlite3_config(int op) => inner.sqlite3_config(op);
    public int sqlite3_config(int op, int val) => inner.sqlite3_config(op, val);
    public int sqlite3_db_config(sqlite3 db, int op, utf8z val) => inner.sqlite3_db_config(db, op, val);
    public int sqlite3_db_config(sqlite3 db, int op, int val, out int result) => inner.sqlite3_db_config(db, op, val, out result);
    public int sqlite3_db_config(sqlite3 db, int op, nint ptr, int int0, int int1) => inner.sqlite3_db_config(db, op, ptr, int0, int1);
    public int sqlite3_enable_load_extension(sqlite3 db, int enable) => inner.sqlite3_enable_load_extension(db, enable);
    public int sqlite3_win32_set_directory(int typ, utf8z path) => inner.sqlite3_win32_set_directory(typ, path);
    public int sqlite3_keyword_count() => inner.sqlite3_keyword_count();
    public int sqlite3_keyword_name(int i, out string name) => inner.sqlite3_keyword_name(i, out name);
    public nint sqlite3_serialize(sqlite3 db, utf8z schema, out long size, int flags) => inner.sqlite3_serialize(db, schema, out size, flags);
    public int sqlite3_deserialize(sqlite3 db, utf8z schema, nint data, long szDb, long szBuf, int flags) =>
        inner.sqlite3_deserialize(db, schema, data, szDb, szBuf, flags);
}
