/** Papa Parse. The build copies the package into this module (docs/adr/0015). */
import Papa from 'papaparse';

export const CsvParser = Papa.Parser;
