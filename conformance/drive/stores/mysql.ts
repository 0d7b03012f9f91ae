// One server of MySQL, which conda-forge has as `mysql-server`. A mark is a copy by the plugin `clone`.
import { writeFileSync } from "node:fs";
import { defineSqlStore, type Node } from "@redoubt/redoubt/drive";
import { connectToMariaDb } from "./mariadb.ts";

/** The client gives no name, so it is the anonymous user. */
const SET_UP = `CREATE USER ''@'%';
GRANT ALL ON *.* TO ''@'%';
CREATE DATABASE test;
`;

const server = ({ dir }: Node) => [
  ...["mysqld", "--no-defaults", `--datadir=${dir}/data`, "--socket=/tmp/socket"],
  ...["--innodb-redo-log-capacity=8M", "--innodb-buffer-pool-size=16M"],
  ...["--performance-schema=off", "--skip-name-resolve"],
];

export default defineSqlStore({
  name: "MySQL 9.6.0",
  dialect: {
    text: "LONGTEXT",
    upsert: "ON DUPLICATE KEY UPDATE v = VALUES(v)",
    replace: "REPLACE",
  },
  recoverySeconds: 60,
  async install(node) {
    const file = `${node.logs}/set_up.sql`;
    writeFileSync(file, SET_UP);
    await node.run([...server(node), "--initialize-insecure", `--init-file=${file}`]);
    await node.run(["mkdir", "marks"]);
  },
  start: (node) => [
    ...[...server(node), `--port=${node.port}`, "--mysqlx=off", "--plugin-load=mysql_clone.so"],
    ...["--transaction-isolation=serializable", "--innodb-lock-wait-timeout=5"],
  ],
  connect: connectToMariaDb,
  close: (node) => node.signal("SIGTERM"),
  async mark({ nodes: [node] }, { mark }) {
    await node!.run(["rm", "-rf", `marks/${mark}`]);
    const session = await connectToMariaDb(node!);
    try {
      await session.query(`CLONE LOCAL DATA DIRECTORY '${node!.dir}/marks/${mark}'`);
    } finally {
      session.close();
    }
  },
  async backtrack({ nodes: [node] }, { mark }) {
    await node!.stop();
    await node!.run(["sh", "-ec", `rm -rf data; cp -r marks/${mark} data; sync -f data`]);
    await node!.start();
  },
  maintenance: {
    optimize: "OPTIMIZE TABLE lists",
    rebuild: "ALTER TABLE lists FORCE, ALGORITHM = COPY",
  },
});
